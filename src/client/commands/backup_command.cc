// `kontiki backup`: saves a running cluster into a folder, through Kafka's protocol.
#include "cli/notice.h"
#include "client/commands/backup_groups.h"
#include "client/commands/client_commands.h"
#include "client/commands/common_flags.h"
#include "client/records/backup_folder.h"
#include "client/records/carried_jobs.h"
#include "client/records/facts_file.h"
#include "client/records/range_reader.h"
#include "client/records/record_format.h"
#include "client/records/saved_schemas.h"
#include "client/records/unfinished_file.h"
#include "client/records/waiting_messages.h"
#include "client/terminal/files.h"
#include "client/terminal/json.h"
#include "client/terminal/progress.h"
#include "client/terminal/table.h"
#include "metadata/levels.h"
#include "metadata/queues.h"
#include "metadata/topic_configs.h"
#include "remote/jobs/schedules.h"
#include "remote/mirrors/copied_state.h"
#include "remote/quotas.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::client {
namespace {

struct BackupOptions {
  std::string folder;
  bool with_records = false;
  std::vector<std::string> topics;  // empty: all
  bool json = false;
};

Outcome<void> save_topics(Session& session, const BackupOptions& options, Manifest& manifest) {
  for (const std::string& name : options.topics)
    if (const auto exists = session.topic(name); !exists) return unexpected(exists.error());
  const auto cluster = session.cluster();
  if (!cluster) return unexpected(cluster.error());
  for (const TopicInfo& topic : cluster->topics) {
    if (remote::is_internal_at_any_cluster(topic.name) ||
        (!options.topics.empty() && std::ranges::count(options.topics, topic.name) == 0))
      continue;
    if (topic.partitions.empty())
      return unexpected(
          refused(fmt::format("save topic '{}'", topic.name), kafka::ErrorCode::kLeaderNotAvailable));
    const auto settings =
        session.run(remote::read_settings(session.client(), remote::SettingsOf::kTopic, topic.name),
                    fmt::format("read the settings of topic '{}'", topic.name));
    if (!settings) return unexpected(settings.error());
    SavedTopic saved{topic.name,
                     static_cast<std::int32_t>(topic.partitions.size()),
                     static_cast<std::int32_t>(topic.replication_factor()),
                     remote::own_values_of(*settings),
                     {},
                     {},
                     topic.id};
    saved.inherited = remote::inherited_values_of(*settings);
    manifest.topics.push_back(std::move(saved));
  }
  return {};
}

// Offsets mean nothing in a topic that was deleted and created again meanwhile.
Outcome<void> check_same_topics(Session& session, const Manifest& manifest) {
  const auto cluster = session.cluster();
  if (!cluster) return unexpected(cluster.error());
  TopicIds ids = topic_ids_of(*cluster);
  for (const SavedTopic& topic : manifest.topics)
    if (topic.id && ids[topic.name] != *topic.id)
      return failed(ExitCode::kRefused,
                    fmt::format("topic '{}' was deleted during the backup; make a new one in an empty folder",
                                topic.name));
  return {};
}

Outcome<void> save_access(Session& session, Manifest& manifest) {
  auto rules = session.run(remote::list_rules(session.client()), "list the rules");
  if (!rules) return unexpected(rules.error());
  manifest.rules = std::move(rules->rules);
  const auto users = session.run(remote::list_users(session.client()), "list the users");
  if (!users) return unexpected(users.error());
  for (const remote::ScramUser& user : *users) manifest.users.push_back(user.user);
  return {};
}

// A backup does not need the right that quotas take, nor a Kafka that lists them.
Outcome<void> save_quotas(Io& io, Session& session, Manifest& manifest) {
  auto listed = session.wait(remote::list_quotas(session.client()), "list the quotas");
  if (!listed) {
    const Failure failure = session.failure(listed.error(), "list the quotas");
    if (listed.error().code != tasks::Code::kForbidden &&
        listed.error().error != kafka::ErrorCode::kUnsupportedVersion)
      return unexpected(failure);
    cli::print_notice(io.err, "kontiki: the backup has no quotas: {}\n", failure.message);
    return {};
  }
  manifest.quotas = std::move(listed->quotas);
  if (listed->others > 0)
    cli::print_notice(io.err, "kontiki: the backup leaves out {} that only Kafka has\n",
                      count_of(listed->others, "quota"));
  return {};
}

// A backup without --records does not need the right to read the queues, which the values of schedules take.
Outcome<void> save_schedules(Io& io, Session& session, Manifest& manifest) {
  const auto has_schedules = session.run(session.client().has_level(metadata::kLevelOfSchedules),
                                         "list the features of the cluster");
  if (!has_schedules) return unexpected(has_schedules.error());
  if (!*has_schedules) return {};
  const std::string all_queues;
  const auto listed = session.run(remote::list_schedules(session.client(), all_queues), "list the schedules");
  if (!listed) return unexpected(listed.error());
  std::set<std::string> saved, unreadable;
  for (const SavedTopic& topic : manifest.topics) saved.insert(topic.name);
  for (const kafka::Schedule& schedule : *listed) {
    if (!saved.contains(schedule.queue)) continue;
    if (schedule.value)
      manifest.schedules.push_back(schedule);
    else if (unreadable.insert(schedule.queue).second)
      cli::print_notice(
          io.err,
          "kontiki: the backup lacks the schedules of queue '{}', because this user may not read it\n",
          schedule.queue);
  }
  return {};
}

// Records behind an open transaction are acknowledged, but no consumer can read them yet.
void warn_of_open_transactions(Io& io, const std::string& topic, const OffsetRanges& written,
                               const OffsetRanges& readable) {
  std::size_t held = 0;
  for (const auto& [partition, range] : readable)
    if (written.contains(partition))
      held += static_cast<std::size_t>(std::max<std::int64_t>(0, written.at(partition).end - range.end));
  if (held > 0)
    cli::print_notice(
        io.err,
        "kontiki: an open transaction keeps the last {} of topic '{}' out of the backup; see `kontiki transaction list`\n",
        count_of(held, "message"), topic);
}

// `waiting` is empty unless the topic has a delivery.topic, or jobs that are set aside.
Outcome<void> save_records(Io& io, Session& session, const std::string& folder, SavedTopic& topic,
                           WaitingMessages& waiting) {
  const auto written = log_ranges(session, topic.name);
  const auto ranges = written ? log_ranges(session, topic.name, {}, remote::Isolation::kCommitted) : written;
  if (!ranges) return unexpected(ranges.error());
  warn_of_open_transactions(io, topic.name, *written, *ranges);
  topic.partitions = static_cast<std::int32_t>(ranges->size());
  topic.read = *ranges;
  auto file = NewFile::create(records_path(folder, topic.name));
  if (!file) return unexpected(file.error());
  Progress progress(io.err, "saved");
  const auto save = [&](std::string_view line) {
    topic.records.add(line.substr(0, line.size() - 1));
    progress.show(static_cast<std::uint64_t>(topic.records.count));
    return file->write(line);
  };
  CarriedJobs carried(*ranges);
  const auto visit = [&](RecordView record) -> Outcome<bool> {
    if (topic.has_only_waiting && !waiting.select(record)) return true;
    const bool is_carried = !topic.has_only_waiting && waiting.is_listed(record);
    if (const auto saved = is_carried ? carried.add(record) : save(to_json_line(record)); !saved)
      return unexpected(saved.error());
    return true;
  };
  remote::LostOffsets lost;
  const auto deleted = read_ranges(session, topic.name, *ranges, visit, remote::Isolation::kCommitted, &lost);
  if (!deleted) return unexpected(deleted.error());
  if (lost.count() > 0) cli::print_notice(io.err, "kontiki: the backup has {}\n", lost.warning(topic.name));
  if (*deleted > 0)
    cli::print_notice(
        io.err,
        "kontiki: the backup lacks up to {} of topic '{}', which retention or a trim deleted meanwhile; "
        "to save all messages, raise the retention and make a new backup\n",
        count_of(*deleted, "message"), topic.name);
  const auto saved = carried.for_each_line(save);
  return saved ? file->finish() : saved;
}

Outcome<void> save_all_records(Io& io, Session& session, const std::string& folder, Manifest& manifest) {
  const auto lists_waiting = session.run(session.client().has_own_apis(), "list the features of the cluster");
  if (!lists_waiting) return unexpected(lists_waiting.error());
  const auto lists_unfinished = session.run(session.client().has_level(metadata::kLevelOfUnfinishedLists),
                                            "list the features of the cluster");
  if (!lists_unfinished) return unexpected(lists_unfinished.error());
  const auto with_jobs_aside =
      *lists_unfinished ? save_unfinished(session, folder, manifest) : std::set<std::string>{};
  if (!with_jobs_aside) return unexpected(with_jobs_aside.error());
  // These lists are older than the records of the targets. So a message that becomes due meanwhile is in one or both.
  std::map<std::string, WaitingMessages> waiting;
  for (SavedTopic& topic : manifest.topics) {
    const auto target = topic.settings.find(std::string(metadata::kDeliveryTopic));
    topic.has_only_waiting = *lists_waiting && target != topic.settings.end() && !target->second.empty();
    const bool has_jobs_aside =
        *lists_unfinished ? with_jobs_aside->contains(topic.name) : metadata::is_queue(topic.settings);
    if (!topic.has_only_waiting && !has_jobs_aside) continue;
    auto listed = WaitingMessages::list(session, topic.name);
    if (!listed) return unexpected(listed.error());
    waiting[topic.name] = std::move(*listed);
  }
  for (SavedTopic& topic : manifest.topics)
    if (auto saved = save_records(io, session, folder, topic, waiting[topic.name]); !saved) return saved;
  // The facts come last, so that each saved job has its id, and each finished one its outcome.
  return save_facts(session, folder, manifest);
}

Outcome<void> run_backup(Io& io, Session& session, const BackupOptions& options) {
  std::error_code unreadable;
  if (std::filesystem::exists(options.folder, unreadable) &&
      !std::filesystem::is_empty(options.folder, unreadable))
    return failed(ExitCode::kUsage, fmt::format("{} is not an empty folder; name a new one", options.folder));
  Manifest manifest;
  if (auto saved = save_topics(session, options, manifest); !saved) return saved;
  if (options.topics.empty()) {
    if (auto saved = save_access(session, manifest); !saved) return saved;
    if (auto saved = save_quotas(io, session, manifest); !saved) return saved;
  }
  if (auto saved = save_schedules(io, session, manifest); !saved) return saved;
  // Offsets are saved before records. A restored group may then read a record again, but it never skips one.
  if (auto saved = save_groups(io, session, manifest); !saved) return saved;
  if (!options.topics.empty()) manifest.keep_only(options.topics);
  if (options.with_records)
    if (auto saved = save_all_records(io, session, options.folder, manifest); !saved) return saved;
  const auto schemas = save_schemas(session, options.folder, options.topics, manifest.schemas);
  if (!schemas) return unexpected(schemas.error());
  if (auto checked = check_same_topics(session, manifest); !checked) return checked;
  if (auto written = write_manifest(options.folder, manifest); !written) return written;
  if (options.json) {
    print_json(io.out, {{"topics", manifest.topics.size()},
                        {"messages", manifest.messages()},
                        {"groups", manifest.groups.size()},
                        {"rules", manifest.rules.size()},
                        {"users", manifest.users.size()},
                        {"quotas", manifest.quotas.size()},
                        {"schemas", *schemas},
                        {"schedules", manifest.schedules.size()}});
    return {};
  }
  fmt::print(io.out, "saved {}, {}, {}, {} and {} in {}\n", count_of(manifest.topics.size(), "topic"),
             count_of(manifest.messages(), "message"), count_of(manifest.groups.size(), "group"),
             count_of(manifest.rules.size(), "rule"), count_of(manifest.users.size(), "user name"),
             options.folder);
  if (!manifest.quotas.empty()) fmt::print(io.out, "saved {}\n", count_of(manifest.quotas.size(), "quota"));
  if (!manifest.schedules.empty())
    fmt::print(io.out, "saved {}\n", count_of(manifest.schedules.size(), "schedule"));
  if (*schemas > 0) fmt::print(io.out, "saved {}\n", count_of(*schemas, "schema"));
  if (!options.with_records) fmt::print(io.out, "add --records to save the messages, too\n");
  return {};
}

}  // namespace

void add_backup_command(Syntax kontiki) {
  const Syntax command = kontiki.command(
      "backup",
      "Save topics, settings, offsets, schedules, schemas, rules, quotas, users and optionally messages",
      "kontiki backup monday --records\nkontiki backup orders-only --records --topic orders");
  auto& options = runs_connected(command, run_backup);
  command.path("FOLDER", options.folder, "a new or empty folder").required();
  command.boolean("--records", options.with_records, "also save the messages");
  command.texts("-t,--topic TOPIC", options.topics,
                "save only this topic and its offsets, without rules, quotas and users; may be repeated");
  command.json(options.json);
}

}  // namespace kontiki::client
