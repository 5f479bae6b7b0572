// `kontiki backup`: saves a running cluster into a folder, through Kafka's protocol.
#include "cli/notice.h"
#include "commands/backup/backup_folder.h"
#include "commands/backup/backup_groups.h"
#include "commands/backup/queue_parts.h"
#include "commands/backup/record_saver.h"
#include "commands/backup/saved_schemas.h"
#include "commands/backup/saved_topics.h"
#include "commands/common/client_commands.h"
#include "commands/common/common_flags.h"
#include "commands/terminal/json.h"
#include "commands/terminal/table.h"
#include "kafka_client/jobs/schedules.h"
#include "kafka_client/quotas.h"
#include "kafka_client/schemas/requests.h"
#include "metadata/levels.h"
#include "metadata/names.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::commands {
namespace {

struct BackupOptions {
  std::string folder;
  bool with_records = false;
  std::vector<std::string> topics;  // empty: all
  bool is_only_named = false;
  std::int64_t wait_ms = 30'000;
  bool json = false;
};

Outcome<void> save_access(Session& session, Manifest& manifest) {
  auto rules = session.run(kafka_client::list_rules(session.client()), "list the rules");
  if (!rules) return unexpected(rules.error());
  manifest.rules = std::move(rules->rules);
  const auto users = session.run(kafka_client::list_users(session.client()), "list the users");
  if (!users) return unexpected(users.error());
  for (const kafka_client::ScramUser& user : *users) manifest.users.push_back(user.user);
  return {};
}

// A backup goes on without the right that quotas take. An old cluster has no quotas to list.
Outcome<void> save_quotas(Io& io, Session& session, Manifest& manifest) {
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
      cli::print_notice(io.err, "kontiki: {}\n", message);
    return {};
  }
  manifest.quotas = std::move(listed->quotas);
  if (listed->others > 0)
    cli::print_notice(io.err, "kontiki: the backup leaves out {} that only Kafka has\n",
                      count_of(listed->others, "quota"));
  return {};
}

// A backup without --records goes on without the right to read the queues, which the values of schedules take.
Outcome<void> save_schedules(Session& session, Manifest& manifest) {
  const auto has_schedules = session.run(session.client().has_level(metadata::kLevelOfSchedules),
                                         "list the features of the cluster");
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

// Writes all files, and returns the number of schemas.
Outcome<std::size_t> save_cluster(Io& io, BackupJob& job, const BackupOptions& options) {
  const bool with_records = options.with_records;
  Session& session = job.session;
  Manifest& manifest = job.manifest;
  for (const std::string& name : job.chosen) {
    if (const auto exists = session.topic(name); !exists) return unexpected(exists.error());
    if (metadata::is_internal_topic(name))
      cli::print_notice(
          io.err,
          "kontiki: the internal topic '{}' is left out; groups are saved with the topics that they read\n",
          name);
  }
  if (!options.is_only_named)
    if (const auto added = add_parts_to_backup(session, io.err, with_records, job.chosen); !added)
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
  if (saved && job.chosen.empty()) saved = save_quotas(io, session, manifest);
  if (saved) saved = save_schedules(session, manifest);
  // Offsets are saved before records. A restored group may then read a record again, but it never skips one.
  if (saved) saved = save_groups(session, manifest, job.chosen.empty());
  if (!job.chosen.empty()) manifest.keep_only(job.chosen);
  if (saved && with_records) saved = records.save();
  if (!saved) return unexpected(saved.error());
  const auto schemas = save_schemas(session, job.folder, job.chosen, job.marks, first_schemas, manifest);
  if (!schemas) return schemas;
  const auto cluster = session.cluster();
  if (!cluster) return unexpected(cluster.error());
  note_partition_ends(session, manifest, with_records);
  std::ranges::sort(manifest.topics, {}, &SavedTopic::name);
  saved = check_same_topics(*cluster, manifest);
  if (saved) saved = write_manifest(job.folder, manifest);
  if (!saved) return unexpected(saved.error());
  return schemas;
}

void print_backup(Io& io, const BackupOptions& options, const BackupJob& job, std::size_t schemas) {
  const Manifest& manifest = job.manifest;
  if (options.json) {
    print_json(io.out, {{"topics", manifest.topics.size()},
                        {"messages", manifest.messages()},
                        {"groups", manifest.groups.size()},
                        {"rules", manifest.rules.size()},
                        {"users", manifest.users.size()},
                        {"quotas", manifest.quotas.size()},
                        {"schemas", schemas},
                        {"schedules", manifest.schedules.size()},
                        {"expired", job.expired},
                        {"lacks", lacks_json(manifest.lacks)}});
    return;
  }
  fmt::print(io.out, "saved {}, {}, {}, {} and {} in {}\n", count_of(manifest.topics.size(), "topic"),
             count_of(manifest.messages(), "message"), count_of(manifest.groups.size(), "group"),
             count_of(manifest.rules.size(), "rule"), count_of(manifest.users.size(), "user name"),
             options.folder);
  if (!manifest.quotas.empty()) fmt::print(io.out, "saved {}\n", count_of(manifest.quotas.size(), "quota"));
  if (!manifest.schedules.empty())
    fmt::print(io.out, "saved {}\n", count_of(manifest.schedules.size(), "schedule"));
  if (schemas > 0) fmt::print(io.out, "saved {}\n", count_of(schemas, "schema"));
  if (!options.with_records) fmt::print(io.out, "add --records to save the messages, too\n");
  if (job.expired > 0)
    fmt::print(io.out, "left out up to {} that expired, finished or were purged meanwhile\n",
               count_of(static_cast<std::size_t>(job.expired), "message"));
}

Outcome<void> run_backup(Io& io, Session& session, const BackupOptions& options) {
  std::error_code unreadable;
  if (std::filesystem::exists(options.folder, unreadable) &&
      !std::filesystem::is_empty(options.folder, unreadable))
    return failed(ExitCode::kUsage, fmt::format("{} is not an empty folder; name a new one", options.folder));
  BackupJob job{session, io.err, options.folder, options.topics, options.wait_ms};
  const auto schemas = save_cluster(io, job, options);
  if (!schemas) return unexpected(schemas.error());
  print_backup(io, options, job, *schemas);
  if (job.manifest.lacks.empty()) return {};
  for (const BackupLack& lack : job.manifest.lacks)
    cli::print_notice(io.err, "kontiki: {}\n", printable(lack.message));
  return failed(
      ExitCode::kNotDelivered,
      fmt::format("the backup {} is incomplete; it can be restored, but keep the previous backup too",
                  options.folder));
}

}  // namespace

void add_backup_command(Syntax kontiki) {
  const Syntax command = kontiki.command(
      "backup",
      "Save topics, settings, offsets, schedules, schemas, rules, quotas, users and optionally messages",
      "kontiki backup monday --records\nkontiki backup orders-only --records --topic orders");
  auto& options = runs_connected(command, run_backup);
  command.path("FOLDER", options.folder, "a new or empty folder").required();
  const auto records = command.boolean("--records", options.with_records, "also save the messages");
  command
      .duration("--wait DURATION", options.wait_ms,
                "how long to wait for an open transaction or a redrive that hides messages (default: 30s)")
      .needs(records);
  const auto topics = command.texts(
      "-t,--topic TOPIC", options.topics,
      "save only this topic or queue and its offsets, without rules, quotas and users; may be repeated");
  command.boolean("--only-named", options.is_only_named, kOnlyNamedHelp).needs(topics);
  command.json(options.json);
}

}  // namespace kontiki::commands
