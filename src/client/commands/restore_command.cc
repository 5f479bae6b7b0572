// `kontiki restore`: recreates the contents of a backup in a cluster that does not have its topics.
#include "base/limits.h"
#include "cli/units.h"
#include "client/commands/client_commands.h"
#include "client/commands/common_flags.h"
#include "client/connection/routes.h"
#include "client/records/backup_folder.h"
#include "client/records/record_format.h"
#include "client/records/sender.h"
#include "client/requests/access.h"
#include "client/requests/admin.h"
#include "client/requests/group_admin.h"
#include "client/requests/offsets.h"
#include "client/requests/settings.h"
#include "client/requests/share_admin.h"
#include "client/terminal/json.h"
#include "client/terminal/table.h"
#include "client/terminal/times.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::client {
namespace {

struct RestoreOptions {
  std::string folder;
  std::int32_t replication_factor = 0;  // 0: as saved
  bool keeps_expired = false;
  bool json = false;
};

// While the records are loaded, a topic accepts every one of them unchanged and deletes none.
NamedValues loading_settings() {
  return {{"cleanup.policy", "delete"},
          {"retention.ms", "-1"},
          {"retention.bytes", "-1"},
          {"max.message.bytes", std::to_string(limits::kRequestBytesMax)},
          {"message.timestamp.type", "CreateTime"},
          {"message.timestamp.after.max.ms", std::to_string(Syntax::kLongMax)}};
}

// A restored partition has no gaps and begins at 0. So the new value of an offset is the number of records before it.
struct RestoredPartition {
  std::int64_t records = 0;
  std::map<std::int64_t, std::int64_t>
      records_below;  // by committed offset; counted from the previous key on

  void count(std::int64_t offset) {
    ++records;
    if (const auto above = records_below.upper_bound(offset); above != records_below.end()) ++above->second;
  }
  std::int64_t translate(std::int64_t committed) const {
    std::int64_t sum = 0;
    for (const auto& [offset, below] : records_below) sum += offset <= committed ? below : 0;
    return sum;
  }
};

// -1 if the topic never deletes records by age.
std::int64_t saved_retention_ms(const SavedTopic& topic) {
  SettingValues all = topic.settings;
  all.insert(topic.inherited.begin(), topic.inherited.end());
  return all["cleanup.policy"].contains("delete") ? cli::parse_duration_ms(all["retention.ms"]).value_or(-1)
                                                  : -1;
}

class Restore {
 public:
  Restore(Io& io, Routes& routes, const RestoreOptions& options, Manifest manifest)
      : io_(io), routes_(routes), options_(options), manifest_(std::move(manifest)) {}

  Outcome<void> run() {
    if (auto checked = check_cluster(); !checked) return checked;
    if (auto checked = check_records(); !checked) return checked;
    if (auto loaded = load_topics(); !loaded)
      return failed(loaded.error().code,
                    loaded.error().message +
                        "; the restore is incomplete: delete the topics that it created, and run it again");
    for (const SavedGroup& group : manifest_.groups) restore_offsets(group);
    // Retention starts here, when everything that depends on the records is done.
    for (const SavedTopic& topic : manifest_.topics)
      apply(SettingsOf::kTopic, topic.name, final_settings(topic));
    for (const SavedGroup& group : manifest_.groups)
      apply(SettingsOf::kGroup, group.name, {group.settings.begin(), group.settings.end()});
    if (!manifest_.rules.empty() && succeeded(create_rules(routes_.client(), manifest_.rules)))
      rules_ = manifest_.rules.size();
    print_result(users_without_password());
    if (problems_.empty()) return {};
    return failed(ExitCode::kRefused,
                  fmt::format("these parts were not restored:\n  {}", fmt::join(problems_, "\n  ")));
  }

 private:
  Outcome<void> check_cluster() {
    if (auto loaded = routes_.load(); !loaded) return loaded;
    const auto brokers = std::ssize(routes_.cluster().brokers);
    for (SavedTopic& topic : manifest_.topics) {
      if (routes_.topic(topic.name) != nullptr)
        return failed(
            ExitCode::kRefused,
            fmt::format("topic '{}' exists already, so nothing was restored; restore into an empty cluster",
                        topic.name));
      if (options_.replication_factor > 0) topic.replication_factor = options_.replication_factor;
      if (topic.replication_factor > brokers)
        return failed(
            ExitCode::kRefused,
            fmt::format(
                "topic '{}' needs {} brokers and the cluster has {}; start more, or add --replication-factor {}",
                topic.name, topic.replication_factor, brokers, brokers));
    }
    if (manifest_.topics.empty()) return {};
    auto defaults = default_topic_settings(routes_, manifest_.topics.front().name);
    if (!defaults) return unexpected(defaults.error());
    defaults_ = std::move(*defaults);
    return {};
  }

  // Reads all files before the cluster is changed.
  Outcome<void> check_records() {
    for (const SavedGroup& group : manifest_.groups)
      for (const GroupOffset& one : group.offsets)
        partitions_[{one.topic, one.partition}].records_below[one.offset] = 0;
    for (SavedTopic& topic : manifest_.topics) {
      const std::int64_t retention_ms = saved_retention_ms(topic), now_ms = wall_clock_ms();
      std::size_t expired = 0;
      auto read = read_saved_records(options_.folder, topic, [&](const RecordView& record) {
        partitions_[{topic.name, record.partition}].count(record.offset);
        if (retention_ms >= 0 && record.timestamp_ms > 0 && now_ms - record.timestamp_ms > retention_ms)
          ++expired;
        return true;
      });
      if (!read) return read;
      if (expired == 0) continue;
      if (options_.keeps_expired) topic.settings["retention.ms"] = "-1";
      fmt::print(io_.err, "kontiki: topic '{}' has {} older than its retention of {}; {}\n", topic.name,
                 count_of(expired, "message"), cli::duration_text(retention_ms),
                 options_.keeps_expired
                     ? "it gets retention.ms=-1"
                     : "retention applies again after the restore, unless you add --keep-expired");
    }
    return {};
  }

  Outcome<void> load_topics() {
    for (const SavedTopic& topic : manifest_.topics)
      if (auto created = create_topic(
              routes_.client(), {topic.name, topic.partitions, topic.replication_factor, loading_settings()});
          !created)
        return created;
    const auto sender =
        Sender::connect("", {{"compression.type", "lz4"}, {"message.timeout.ms", "300000"}}, io_.err);
    if (!sender) return unexpected(sender.error());
    for (const SavedTopic& topic : manifest_.topics)
      if (auto loaded = load_records(**sender, topic); !loaded) return loaded;
    return {};
  }

  Outcome<void> load_records(Sender& sender, const SavedTopic& topic) {
    if (auto known = await_setting(routes_, SettingsOf::kTopic, topic.name, "retention.ms", "-1"); !known)
      return known;
    if (topic.records.count == 0) return {};
    if (const auto known = sender.client().topic(topic.name); !known) return unexpected(known.error());
    auto read = read_saved_records(options_.folder, topic, [&](const RecordView& record) {
      sender.send(record);
      return sender.failures() == 0;
    });
    if (auto flushed = sender.flush(); !flushed) return flushed;
    if (!read) return read;
    const auto ranges = log_ranges(routes_, topic.name);
    if (!ranges) return unexpected(ranges.error());
    for (const auto& [partition, range] : *ranges)
      if (range.end != partitions_[{topic.name, partition}].records)
        return failed(ExitCode::kRefused,
                      fmt::format("another producer has written to topic '{}'; stop it", topic.name));
    return {};
  }

  void restore_offsets(const SavedGroup& group) {
    std::vector<GroupOffset> offsets = group.offsets;
    for (GroupOffset& one : offsets)
      one.offset = partitions_[{one.topic, one.partition}].translate(one.offset);
    GroupInfo info;
    info.name = group.name;
    if (group.is_share) info.protocol_type = kShareType;
    if (const auto offered = group.is_share ? require_share_groups(routes_) : Outcome<void>{}; !offered)
      return problems_.push_back(fmt::format("group '{}': {}", group.name, offered.error().message));
    if (succeeded(GroupAdmin(routes_).commit(info, offsets))) ++groups_;
  }

  SettingChanges final_settings(const SavedTopic& topic) {
    SettingChanges changes;
    for (const auto& [name, value] : loading_settings()) changes[name] = std::nullopt;
    for (const auto& [name, value] : topic.inherited)
      if (defaults_[name] != value) changes[name] = value;
    for (const auto& [name, value] : topic.settings) changes[name] = value;
    // A backup does not record which delayed messages were already delivered.
    if (topic.records.count > 0 && changes.erase("delivery.topic") > 0) {
      changes["retention.ms"] = changes["retention.bytes"] = "-1";
      problems_.push_back(fmt::format(
          "delivery.topic and the retention of topic '{}', because all its messages would be delivered again; "
          "trim the delivered ones, then set them with `kontiki topic alter`",
          topic.name));
    }
    return changes;
  }

  // A backup of Kafka may have settings that Kontiki refuses. Then the others are set one by one.
  void apply(SettingsOf kind, const std::string& name, const SettingChanges& changes) {
    if (changes.empty() || change_settings(routes_.client(), kind, name, changes)) return;
    for (const auto& change : changes) {
      const bool is_set = succeeded(change_settings(routes_.client(), kind, name, {change}));
      if (is_set || change.first != "cleanup.policy") continue;
      // Retention would delete records of a topic that should be compacted.
      return problems_.push_back(fmt::format("the other settings of topic '{}'", name));
    }
  }

  bool succeeded(const Outcome<void>& step) {
    if (!step) problems_.push_back(step.error().message);
    return step.has_value();
  }

  std::vector<std::string> users_without_password() {
    std::vector<std::string> missing = manifest_.users;
    if (missing.empty()) return missing;
    // All saved users are listed if the cluster does not show its own.
    if (const auto present = list_users(routes_.client()))
      for (const ScramUser& user : *present) std::erase(missing, user.user);
    return missing;
  }

  void print_result(const std::vector<std::string>& users) const {
    if (options_.json)
      return print_json(io_.out, {{"topics", manifest_.topics.size()},
                                  {"messages", manifest_.messages()},
                                  {"groups", groups_},
                                  {"rules", rules_},
                                  {"users_without_password", json::array(users.begin(), users.end())},
                                  {"problems", json::array(problems_.begin(), problems_.end())}});
    fmt::print(io_.out, "restored {}, {}, {} and {}\n", count_of(manifest_.topics.size(), "topic"),
               count_of(manifest_.messages(), "message"), count_of(groups_, "group"),
               count_of(rules_, "rule"));
    if (!users.empty())
      fmt::print(io_.out, "these users need a password; set it with `kontiki user add USER`:\n");
    for (const std::string& user : users) fmt::print(io_.out, "  {}\n", printable(user));
  }

  Io& io_;
  Routes& routes_;
  const RestoreOptions& options_;
  Manifest manifest_;
  SettingValues defaults_;  // of topics in this cluster
  std::map<TopicPartition, RestoredPartition> partitions_;
  std::size_t groups_ = 0;  // restored so far
  std::size_t rules_ = 0;
  std::vector<std::string> problems_;
};

int run_restore(Io& io, const RestoreOptions& options) {
  auto manifest = read_manifest(options.folder);
  if (!manifest) return fail(io, manifest.error());
  return run_connected(io, connect_inspector, [&](Routes& routes) {
    return Restore(io, routes, options, std::move(*manifest)).run();
  });
}

}  // namespace

void add_restore_command(Syntax kontiki) {
  const Syntax command = kontiki.command(
      "restore", "Load a backup into an empty cluster",
      "kontiki restore monday -b new1:9092\nkontiki restore monday --replication-factor 1 --keep-expired");
  auto& options = runs_on_cluster(command, run_restore);
  command.path("FOLDER", options.folder, "a folder that `kontiki backup` wrote").required();
  command.number("-r,--replication-factor N", options.replication_factor, 1, limits::kReplicasMax,
                 "replicas of each partition (default: as saved)");
  command.boolean("--keep-expired", options.keeps_expired,
                  "set retention.ms=-1 on topics with messages that are older than their retention");
  command.json(options.json);
}

}  // namespace kontiki::client
