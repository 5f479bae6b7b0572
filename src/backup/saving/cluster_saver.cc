#include "backup/saving/cluster_saver.h"

#include "backup/contents/queue_parts.h"
#include "backup/files/shared.h"
#include "backup/saving/backup_groups.h"
#include "backup/saving/hidden_topics.h"
#include "backup/saving/record_saver.h"
#include "backup/saving/saved_topics.h"
#include "backup/saving/tiered_topics.h"
#include "cli/notice.h"
#include "kafka_client/jobs/earlier_moves.h"
#include "kafka_client/jobs/schedules.h"
#include "kafka_client/quotas.h"
#include "kafka_client/schemas/requests.h"
#include "metadata/names.h"
#include "metadata/settings/queue_rules.h"
#include "metadata/settings/topic_configs.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <set>

namespace kontiki::backup {
namespace {

Outcome<void> save_access(Session& session, Manifest& manifest) {
  auto rules = session.run(kafka_client::list_rules(session.client()), "list the rules");
  if (!rules) return unexpected(rules.error());
  manifest.rules = std::move(rules->rules);
  const auto users = session.run(kafka_client::list_users(session.client()), "list the users");
  if (!users) return unexpected(users.error());
  for (const kafka_client::ScramUser& user : *users) manifest.users.push_back(user.user);
  return {};
}

// A backup goes on without the right that quotas take. An old Kafka has no quotas to list.
Outcome<void> save_quotas(std::FILE* err, Session& session, Manifest& manifest) {
  auto listed = session.wait(kafka_client::list_quotas(session.client()), "list the quotas");
  if (!listed) {
    const Failure failure = session.failure(listed.error(), "list the quotas");
    if (listed.error().code != coro::Code::kForbidden &&
        listed.error().error != kafka::ErrorCode::kUnsupportedVersion)
      return unexpected(failure);
    const std::string message = "the backup has no quotas: " + failure.message;
    if (listed.error().code == coro::Code::kForbidden)
      manifest.lacks.push_back({"permission", "", message});
    else
      cli::print_notice(err, "kontiki: {}\n", message);
    return {};
  }
  manifest.quotas = std::move(listed->quotas);
  if (listed->others > 0)
    cli::print_notice(err, "kontiki: the backup leaves out {} that only Kafka has\n",
                      count_of(listed->others, "quota"));
  return {};
}

// A backup without records goes on without the right to read the queues, which the values of schedules take.
Outcome<void> save_schedules(Session& session, Manifest& manifest) {
  const auto has_schedules = session.is_kontiki();
  if (!has_schedules) return unexpected(has_schedules.error());
  if (!*has_schedules) return {};
  const std::string all_queues;
  const auto listed =
      session.run(kafka_client::list_schedules(session.client(), all_queues), "list the schedules");
  if (!listed) return unexpected(listed.error());
  std::set<std::string> saved, unreadable;
  for (const SavedTopic& topic : manifest.topics) saved.insert(topic.name);
  for (const kafka::Schedule& schedule : *listed) {
    if (!saved.contains(schedule.queue)) continue;
    if (schedule.value)
      manifest.schedules.push_back(schedule);
    else if (unreadable.insert(schedule.queue).second)
      manifest.lacks.push_back(
          {"permission", schedule.queue,
           fmt::format("the backup lacks the schedules of queue '{}', because this user may not read it",
                       schedule.queue)});
  }
  return {};
}

// A restore skips the offsets up to these ends, and more. A backup without records does not wait for missing leaders.
void note_partition_ends(Session& session, Manifest& manifest, bool with_records) {
  std::vector<TopicPartition> unread;
  for (const SavedTopic& topic : manifest.topics)
    if (!with_records) std::ranges::move(topic.all_partitions(), std::back_inserter(unread));
  kafka_client::Offsets ends;
  if (!unread.empty())
    ends = session.wait(kafka_client::known_offsets_at(session.client(), unread, kafka_client::kEnd))
               .value_or(kafka_client::Offsets());
  for (SavedTopic& topic : manifest.topics)
    for (const TopicPartition& at : topic.all_partitions())
      topic.ends.push_back(std::max(topic.read[at.partition].end, kafka_client::offset_in(ends, at)));
}

// A job whose dead letter or result is not stored yet is saved as unfinished, so a restore would run it again.
Outcome<void> await_ended_jobs(BackupJob& job) {
  kafka_client::Client& client = job.session.client();
  const std::int64_t until_us = client.loop().now_us() + client.patience_us() / 2;
  std::set<std::string> awaited_targets;
  for (const SavedTopic& topic : job.manifest.topics) {
    if (topic.value_of(metadata::kQueueEnable) != "true") continue;
    awaited_targets.emplace(topic.value_of(metadata::kQueueDeadLetters));
    const kafka_client::MoveWait wait{.us = until_us - client.loop().now_us(), .has_results = true};
    const auto have_arrived =
        job.session.run(kafka_client::await_moves_from(client, topic.name, topic.name, wait));
    if (!have_arrived) return unexpected(have_arrived.error());
    if (!*have_arrived)
      cli::print_notice(job.err,
                        "kontiki: some dead letters or results of queue '{}' are not stored yet; "
                        "the backup has their jobs as unfinished\n",
                        topic.name);
  }
  // Subscriptions and other share groups are found by their dead-letter topics.
  const std::optional<std::string> any_origin;
  for (const SavedTopic& topic : job.manifest.topics) {
    if (topic.value_of(metadata::kTakesDeadLetters) != "true" || awaited_targets.contains(topic.name))
      continue;
    const auto have_arrived = job.session.run(kafka_client::await_letters_to(client, topic.name, any_origin));
    if (!have_arrived) return unexpected(have_arrived.error());
    if (*have_arrived) continue;
    cli::print_notice(job.err,
                      "kontiki: some dead letters are not stored yet, first in topic '{}'; "
                      "the backup has their messages as unfinished\n",
                      topic.name);
    // Each further topic would take as long.
    break;
  }
  return {};
}

Outcome<std::size_t> save_files(BackupJob& job, bool with_records, bool is_only_named) {
  Session& session = job.session;
  Manifest& manifest = job.manifest;
  for (const std::string& name : job.chosen) {
    if (const auto exists = session.topic(name); !exists) return unexpected(exists.error());
    if (metadata::is_internal_topic(name))
      cli::print_notice(
          job.err,
          "kontiki: the internal topic '{}' is left out; groups are saved with the topics that they read\n",
          name);
  }
  if (!is_only_named)
    if (const auto added = add_parts_to_backup(session, job.err, with_records, job.chosen, manifest.lacks);
        !added)
      return unexpected(added.error());
  RecordSaver records(job);
  auto saved = update_saved_topics(session, job.chosen, manifest);
  std::optional<kafka_client::SchemaSet> first_schemas;
  if (saved && with_records) {
    auto read = session.run(kafka_client::read_registry(session.client()), "read the schemas");
    if (!read) return unexpected(read.error());
    first_schemas = std::move(*read);
    saved = records.begin();
  }
  if (saved && job.chosen.empty()) saved = save_access(session, manifest);
  if (saved && job.chosen.empty()) saved = note_hidden_topics(session, manifest);
  if (saved && job.chosen.empty()) saved = save_quotas(job.err, session, manifest);
  if (saved) saved = save_schedules(session, manifest);
  if (saved && with_records) saved = await_ended_jobs(job);
  // Offsets are saved before records. A restored group may then read a record again, but it never skips one.
  if (saved) saved = save_groups(session, manifest, job.chosen.empty());
  if (!job.chosen.empty()) manifest.keep_only(job.chosen);
  if (saved && with_records) saved = records.save();
  if (!saved) return unexpected(saved.error());
  const auto schemas = save_schemas(session, job.writer, job.chosen, job.marks, first_schemas, manifest);
  if (!schemas) return schemas;
  const auto cluster = session.cluster();
  if (!cluster) return unexpected(cluster.error());
  note_partition_ends(session, manifest, with_records);
  note_tiered_starts(session, manifest);
  for (SavedTopic& topic : manifest.topics)
    topic.has_batches |= topic.value_of(metadata::kQueueBatches) == "true";
  std::ranges::sort(manifest.topics, {}, &SavedTopic::name);
  saved = check_same_topics(*cluster, manifest);
  if (saved) saved = job.writer.finish(manifest);
  if (!saved) return unexpected(saved.error());
  return schemas;
}

}  // namespace

Outcome<std::size_t> save_cluster(BackupJob& job, bool with_records, bool is_only_named) {
  auto schemas = save_files(job, with_records, is_only_named);
  if (!schemas) job.writer.abandon(schemas.error());
  return schemas;
}

}  // namespace kontiki::backup
