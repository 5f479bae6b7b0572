// `kontiki backup`: saves a running cluster into a folder, through Kafka's protocol.
#include "client/commands/client_commands.h"
#include "client/commands/common_flags.h"
#include "client/connection/client.h"
#include "client/connection/routes.h"
#include "client/records/backup_folder.h"
#include "client/records/range_reader.h"
#include "client/records/record_format.h"
#include "client/requests/access.h"
#include "client/requests/group_admin.h"
#include "client/requests/offsets.h"
#include "client/requests/settings.h"
#include "client/terminal/files.h"
#include "client/terminal/json.h"
#include "client/terminal/progress.h"
#include "client/terminal/table.h"
#include "metadata/names.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <filesystem>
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

// Other defaults in the new cluster would delete or refuse records that the old cluster kept.
constexpr const char* kInheritedSettings[] = {"cleanup.policy", "retention.ms", "retention.bytes",
                                              "max.message.bytes", "message.timestamp.type"};

SettingValues own_settings(const SettingsByName& all) {
  SettingValues own;
  for (const auto& [name, setting] : all)
    if (setting.is_own) own[name] = setting.value;
  return own;
}

Outcome<void> save_topics(Routes& routes, const BackupOptions& options, Manifest& manifest) {
  for (const std::string& name : options.topics)
    if (auto exists = routes.load(name); !exists) return exists;
  if (auto loaded = routes.load(); !loaded) return loaded;
  for (const TopicInfo& topic : routes.cluster().topics) {
    const bool is_internal =
        metadata::is_internal_topic(topic.name) || topic.name == "__share_group_state";  // Kafka has it
    if (is_internal || (!options.topics.empty() && std::ranges::count(options.topics, topic.name) == 0))
      continue;
    if (topic.partitions.empty())
      return unexpected(
          refused(fmt::format("save topic '{}'", topic.name), kafka::ErrorCode::kLeaderNotAvailable));
    const auto settings = read_settings(routes, SettingsOf::kTopic, topic.name);
    if (!settings) return unexpected(settings.error());
    SavedTopic saved{topic.name,
                     static_cast<std::int32_t>(topic.partitions.size()),
                     static_cast<std::int32_t>(topic.replication_factor()),
                     own_settings(*settings),
                     {},
                     {}};
    for (const char* name : kInheritedSettings)
      if (const auto found = settings->find(name); found != settings->end() && !found->second.is_own)
        saved.inherited[name] = found->second.value;
    manifest.topics.push_back(std::move(saved));
  }
  return {};
}

Outcome<void> save_groups(Routes& routes, Manifest& manifest) {
  GroupAdmin admin(routes);
  const auto groups = admin.list();
  if (!groups) return unexpected(groups.error());
  for (const GroupInfo& group : *groups) {
    auto offsets = admin.offsets(group);
    if (!offsets) return unexpected(offsets.error());
    std::erase_if(*offsets, [&](const GroupOffset& one) {
      return one.offset < 0 || !std::ranges::binary_search(manifest.topics, one.topic, {}, &SavedTopic::name);
    });
    if (offsets->empty()) continue;
    const auto settings =
        group.is_share() ? read_settings(routes, SettingsOf::kGroup, group.name) : SettingsByName{};
    if (!settings) return unexpected(settings.error());
    manifest.groups.push_back({group.name, group.is_share(), own_settings(*settings), std::move(*offsets)});
  }
  return {};
}

Outcome<void> save_access(Client& client, Manifest& manifest) {
  auto rules = list_rules(client);
  if (!rules) return unexpected(rules.error());
  manifest.rules = std::move(rules->rules);
  const auto users = list_users(client);
  if (!users) return unexpected(users.error());
  for (const ScramUser& user : *users) manifest.users.push_back(user.user);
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
    fmt::print(
        io.err,
        "kontiki: an open transaction keeps the last {} of topic '{}' out of the backup; see `kontiki transaction list`\n",
        count_of(held, "message"), topic);
}

Outcome<void> save_records(Io& io, Routes& inspector, Routes& reader, const std::string& folder,
                           SavedTopic& topic) {
  const auto written = log_ranges(inspector, topic.name);
  const auto ranges = written ? log_ranges(reader, topic.name) : written;
  if (!ranges) return unexpected(ranges.error());
  warn_of_open_transactions(io, topic.name, *written, *ranges);
  topic.partitions = static_cast<std::int32_t>(ranges->size());
  auto file = NewFile::create(records_path(folder, topic.name));
  if (!file) return unexpected(file.error());
  Progress progress(io.err, "saved");
  auto read =
      read_ranges(reader.client(), topic.name, *ranges, [&](const RecordView& record) -> Outcome<bool> {
        const std::string line = to_json_line(record);
        topic.records.add(std::string_view(line).substr(0, line.size() - 1));
        progress.show(static_cast<std::uint64_t>(topic.records.count));
        if (const auto saved = file->write(line); !saved) return unexpected(saved.error());
        return true;
      });
  return read ? file->finish() : read;
}

Outcome<void> run_backup(Io& io, Routes& routes, const BackupOptions& options) {
  std::error_code unreadable;
  if (std::filesystem::exists(options.folder, unreadable) &&
      !std::filesystem::is_empty(options.folder, unreadable))
    return failed(ExitCode::kUsage, fmt::format("{} is not an empty folder; name a new one", options.folder));
  Manifest manifest;
  if (auto saved = save_topics(routes, options, manifest); !saved) return saved;
  if (options.topics.empty())
    if (auto saved = save_access(routes.client(), manifest); !saved) return saved;
  // Offsets are saved before records. A restored group may then read a record again, but it never skips one.
  if (auto saved = save_groups(routes, manifest); !saved) return saved;
  if (options.with_records) {
    const auto client = connect_reader("");
    if (!client) return unexpected(client.error());
    Routes reader(**client, io.err);
    for (SavedTopic& topic : manifest.topics)
      if (auto saved = save_records(io, routes, reader, options.folder, topic); !saved) return saved;
  }
  if (auto written = write_manifest(options.folder, manifest); !written) return written;
  if (options.json) {
    print_json(io.out, {{"topics", manifest.topics.size()},
                        {"messages", manifest.messages()},
                        {"groups", manifest.groups.size()},
                        {"rules", manifest.rules.size()},
                        {"users", manifest.users.size()}});
    return {};
  }
  fmt::print(io.out, "saved {}, {}, {}, {} and {} in {}\n", count_of(manifest.topics.size(), "topic"),
             count_of(manifest.messages(), "message"), count_of(manifest.groups.size(), "group"),
             count_of(manifest.rules.size(), "rule"), count_of(manifest.users.size(), "user name"),
             options.folder);
  if (!options.with_records) fmt::print(io.out, "add --records to save the messages, too\n");
  return {};
}

}  // namespace

void add_backup_command(Syntax kontiki) {
  const Syntax command =
      kontiki.command("backup", "Save topics, settings, offsets, rules, user names and optionally messages",
                      "kontiki backup monday --records\nkontiki backup orders-only --records --topic orders");
  auto& options = runs_connected(command, run_backup);
  command.path("FOLDER", options.folder, "a new or empty folder").required();
  command.boolean("--records", options.with_records, "also save the messages");
  command.texts("-t,--topic TOPIC", options.topics,
                "save only this topic and its offsets, without rules and users; may be repeated");
  command.json(options.json);
}

}  // namespace kontiki::client
