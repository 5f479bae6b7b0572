#include "broker/shard/live_settings.h"

#include "broker/shard/default_policy.h"

#include <algorithm>
#include <charconv>
#include <iterator>
#include <limits>
#include <utility>
#include <vector>

namespace kontiki::broker {
namespace {

constexpr std::int64_t kSettingIntMax = std::numeric_limits<std::int32_t>::max();
constexpr std::int64_t kSettingLongMax = std::numeric_limits<std::int64_t>::max();
constexpr std::int64_t kLearnerRateMin = 4096;  // leaves each of 256 shards a rate above 0
constexpr std::int64_t kLearnerRateMax = 1ll << 40;
constexpr std::string_view kMoveRate = "move.bytes.per.second";
// It is the only list. Its number is a CleanupPolicy.
constexpr std::string_view kCleanupPolicy = "cleanup.policy";

// LiveSetting::get and LiveSetting::set of a field.
#define KONTIKI_FIELD(field)                                                 \
  [](const BrokerOptions& o) { return static_cast<std::int64_t>(o.field); }, \
      [](BrokerOptions& o, std::int64_t value) { o.field = static_cast<decltype(o.field)>(value); }

metadata::TopicConfig ranged(std::string_view name, std::int64_t min, std::int64_t max,
                             std::string_view effect) {
  return {name, max > kSettingIntMax ? metadata::ConfigType::kLong : metadata::ConfigType::kInt,
          "",   effect,
          min,  max};
}

metadata::TopicConfig switched(std::string_view name, std::string_view effect) {
  return {name, metadata::ConfigType::kBoolean, "", effect, 0, 0, {"false", "true"}};
}

LiveSetting topic_default(std::string_view name, std::string_view of_topic, std::string_view effect,
                          decltype(LiveSetting::get) get, decltype(LiveSetting::set) set) {
  metadata::TopicConfig config = *metadata::find_topic_config(of_topic);
  config.name = name;
  config.default_value = "";
  config.documentation = effect;
  return {std::move(config), get, set, of_topic};
}

// The bounds are those of the group's own setting.
metadata::TopicConfig like_group(std::string_view name, std::string_view of_group, std::string_view effect) {
  const metadata::TopicConfig& config = *metadata::find_group_config(of_group);
  return ranged(name, config.min, config.max, effect);
}

std::vector<LiveSetting> membership_settings() {
  return {
      {{"group.consumer.migration.policy",
        metadata::ConfigType::kString,
        "",
        "The ways in which a group with members may change its protocol: bidirectional, upgrade (from classic "
        "to consumer), downgrade or disabled.",
        0,
        0,
        {"bidirectional", "upgrade", "downgrade", "disabled"}},
       KONTIKI_FIELD(group_defaults.migration_policy)},
      {like_group(
           "group.consumer.session.timeout.ms", "consumer.session.timeout.ms",
           "The session timeout of groups with group.protocol=consumer that do not set consumer.session.timeout.ms."),
       KONTIKI_FIELD(group_defaults.consumer_sessions.timeout_ms)},
      {like_group("group.consumer.min.session.timeout.ms", "consumer.session.timeout.ms",
                  "The lowest consumer.session.timeout.ms of any group."),
       KONTIKI_FIELD(group_defaults.consumer_sessions.timeout_min_ms)},
      {like_group("group.consumer.max.session.timeout.ms", "consumer.session.timeout.ms",
                  "The highest consumer.session.timeout.ms of any group."),
       KONTIKI_FIELD(group_defaults.consumer_sessions.timeout_max_ms)},
      {like_group(
           "group.consumer.heartbeat.interval.ms", "consumer.heartbeat.interval.ms",
           "The heartbeat interval of groups with group.protocol=consumer that do not set consumer.heartbeat.interval.ms."),
       KONTIKI_FIELD(group_defaults.consumer_sessions.heartbeat_interval_ms)},
      {like_group("group.consumer.min.heartbeat.interval.ms", "consumer.heartbeat.interval.ms",
                  "The lowest consumer.heartbeat.interval.ms of any group."),
       KONTIKI_FIELD(group_defaults.consumer_sessions.heartbeat_interval_min_ms)},
      {like_group("group.consumer.max.heartbeat.interval.ms", "consumer.heartbeat.interval.ms",
                  "The highest consumer.heartbeat.interval.ms of any group."),
       KONTIKI_FIELD(group_defaults.consumer_sessions.heartbeat_interval_max_ms)},
      {like_group("group.share.session.timeout.ms", "share.session.timeout.ms",
                  "The session timeout of share groups that do not set share.session.timeout.ms."),
       KONTIKI_FIELD(group_defaults.share_sessions.timeout_ms)},
      {like_group("group.share.min.session.timeout.ms", "share.session.timeout.ms",
                  "The lowest share.session.timeout.ms of any group."),
       KONTIKI_FIELD(group_defaults.share_sessions.timeout_min_ms)},
      {like_group("group.share.max.session.timeout.ms", "share.session.timeout.ms",
                  "The highest share.session.timeout.ms of any group."),
       KONTIKI_FIELD(group_defaults.share_sessions.timeout_max_ms)},
      {like_group("group.share.heartbeat.interval.ms", "share.heartbeat.interval.ms",
                  "The heartbeat interval of share groups that do not set share.heartbeat.interval.ms."),
       KONTIKI_FIELD(group_defaults.share_sessions.heartbeat_interval_ms)},
      {like_group("group.share.min.heartbeat.interval.ms", "share.heartbeat.interval.ms",
                  "The lowest share.heartbeat.interval.ms of any group."),
       KONTIKI_FIELD(group_defaults.share_sessions.heartbeat_interval_min_ms)},
      {like_group("group.share.max.heartbeat.interval.ms", "share.heartbeat.interval.ms",
                  "The highest share.heartbeat.interval.ms of any group."),
       KONTIKI_FIELD(group_defaults.share_sessions.heartbeat_interval_max_ms)},
      {ranged("group.share.max.size", 1, limits::kGroupMembersMax, "The most members of one share group."),
       KONTIKI_FIELD(group_defaults.share_size_max)},
  };
}

std::vector<LiveSetting> newer_topic_defaults() {
  // A majority of any number of replicas is two or all of them. So each topic can keep these values.
  metadata::TopicConfig in_sync = ranged(
      "min.insync.replicas", 1, 2,
      "The value of all topics that do not set it: 1 or 2. With either, a record is acknowledged when a majority of its "
      "replicas has it on disk.");
  in_sync.why = "a record is acknowledged when a majority of its replicas has it, which is two of three";
  std::vector<LiveSetting> settings = {
      topic_default(
          "compression.type", "compression.type",
          "The codec of all topics that do not set compression.type: gzip, lz4, snappy, zstd, uncompressed "
          "or producer.",
          KONTIKI_FIELD(topic_defaults.compression.type)),
      topic_default("log.roll.ms", "segment.ms", "The segment.ms of all topics that do not set it.",
                    KONTIKI_FIELD(topic_defaults.segment_ms)),
      topic_default(
          "log.cleanup.policy", kCleanupPolicy,
          "The cleanup.policy of all topics that do not set it: delete, compact or both. Queues, and topics "
          "of dead letters or delayed records, keep delete.",
          KONTIKI_FIELD(default_cleanup_policy)),
      topic_default(
          "log.message.timestamp.type", "message.timestamp.type",
          "The message.timestamp.type of all topics that do not set it: CreateTime or LogAppendTime.",
          KONTIKI_FIELD(topic_defaults.log_append_time)),
      {in_sync, KONTIKI_FIELD(default_min_insync_replicas), "min.insync.replicas"},
  };
  return settings;
}

std::vector<LiveSetting> healing_settings() {
  constexpr std::int64_t kYearMs = 365 * 86'400'000LL;
  return {
      {ranged(
           "heal.after.ms", 0, kYearMs,
           "Replaces the replicas and the vote of a broker that is silent for this long. 0 turns healing and balancing off."),
       KONTIKI_FIELD(heal_after_ms)},
      {{"balance.replicas",
        metadata::ConfigType::kString,
        "",
        "Moves replicas to nearly empty brokers, and off nearly full disks: true, false or auto. auto is true in a new "
        "cluster, and false in one that an older release founded.",
        0,
        0,
        {"auto", "false", "true"}},
       KONTIKI_FIELD(balance)},
      {ranged(
           "scrub.every.ms", 0, kYearMs,
           "Reads and verifies all stored data once in this time, and repairs what is damaged. 0 turns that off."),
       KONTIKI_FIELD(scrub_every_ms)},
      {ranged("scrub.bytes.per.second", 1 << 20, kLearnerRateMax,
              "The fastest that a scrub reads on one broker."),
       KONTIKI_FIELD(scrub_bytes_per_second)},
      {ranged(
           "erase.within.ms", 1000, kYearMs,
           "The write-ahead log loses the bytes of a message within this time after the message has left its topic."),
       KONTIKI_FIELD(erase_within_ms)},
      {ranged("keep.recovered.ms", 0, 10 * kYearMs,
              "Deletes the files that `kontiki recover` has set aside after this time. 0 keeps them."),
       KONTIKI_FIELD(keep_recovered_ms)},
  };
}

std::vector<LiveSetting> make_live_settings() {
  using metadata::ConfigType;
  return {
      {switched("auto.create.topics.enable", "Creates a topic when a client first asks for it."),
       KONTIKI_FIELD(auto_create_topics)},
      {ranged("num.partitions", 1, limits::kPartitionsPerTopicMax,
              "The default number of partitions of a new topic."),
       KONTIKI_FIELD(default_partitions)},
      {ranged("default.replication.factor", 1, kReplicationFactorMax,
              "The default number of replicas of a new topic."),
       KONTIKI_FIELD(default_replication_factor)},
      topic_default("log.retention.ms", "retention.ms",
                    "Deletes older messages from all topics that do not set retention.ms. -1 keeps them.",
                    KONTIKI_FIELD(topic_defaults.retention_ms)),
      topic_default("log.retention.bytes", "retention.bytes",
                    "Limits each partition of all topics that do not set retention.bytes. -1 is no limit.",
                    KONTIKI_FIELD(topic_defaults.retention_bytes)),
      topic_default("log.segment.bytes", "segment.bytes",
                    "The segment size of all topics that do not set segment.bytes.",
                    KONTIKI_FIELD(topic_defaults.segment_bytes)),
      topic_default("message.max.bytes", "max.message.bytes",
                    "The largest batch in all topics that do not set max.message.bytes.",
                    KONTIKI_FIELD(topic_defaults.max_message_bytes)),
      topic_default(
          "log.message.timestamp.after.max.ms", "message.timestamp.after.max.ms",
          "How far a timestamp may lie ahead in all topics that do not set message.timestamp.after.max.ms.",
          KONTIKI_FIELD(topic_defaults.message_timestamp_after_max_ms)),
      {ranged(kMoveRate, 64 << 10, kLearnerRateMax,
              "Bytes per second at which this broker fills new replicas, in addition to new messages."),
       KONTIKI_FIELD(node.learner_bytes_per_second)},
      {ranged("leader.replication.throttled.rate", 1, kSettingLongMax,
              "Bytes per second at which this broker fills new replicas during a throttled reassignment."),
       KONTIKI_FIELD(leader_throttle)},
      {ranged("follower.replication.throttled.rate", 1, kSettingLongMax,
              "The same as leader.replication.throttled.rate. The lower one counts."),
       KONTIKI_FIELD(follower_throttle)},
      {ranged("max.connections", 1, 1'000'000,
              "The most client connections. Further ones are closed at once."),
       KONTIKI_FIELD(limits.connections_max)},
      {ranged("max.connections.per.ip", 1, kSettingIntMax, "The most client connections from one address."),
       KONTIKI_FIELD(limits.connections_per_host_max)},
      {ranged("connections.max.idle.ms", 1000, kSettingLongMax / 1000,
              "Closes a connection that sends no request for this long."),
       [](const BrokerOptions& o) { return o.limits.connection_idle_us / 1000; },
       // Half of the range is left for adding the present time.
       [](BrokerOptions& o, std::int64_t ms) {
         o.limits.connection_idle_us = std::min(ms * 1000, kSettingLongMax / 2);
       }},
      {ranged("transaction.max.timeout.ms", 1, kSettingIntMax,
              "The longest transaction timeout that a producer may ask for."),
       KONTIKI_FIELD(limits.transaction_timeout_ms_max)},
      {like_group(
           "group.share.delivery.count.limit", "share.delivery.count.limit",
           "The most deliveries of a record in share groups that do not set share.delivery.count.limit."),
       KONTIKI_FIELD(group_defaults.delivery_count_limit)},
      {like_group(
           "group.share.partition.max.record.locks", "share.partition.max.record.locks",
           "The most locks of a member in a partition, if its group does not set share.partition.max.record.locks."),
       KONTIKI_FIELD(group_defaults.partition_max_record_locks)},
      {like_group("group.share.record.lock.duration.ms", metadata::kRecordLockDuration,
                  "The duration of a lock in share groups that do not set share.record.lock.duration.ms."),
       KONTIKI_FIELD(group_defaults.record_lock_duration_ms)},
      {like_group(
           metadata::kRecordLockDurationMax, metadata::kRecordLockDuration,
           "The longest lock of any share group. A longer one is refused, or shortened if it is already set."),
       KONTIKI_FIELD(group_defaults.record_lock_duration_max_ms)},
      {like_group(
           metadata::kBackoffMaxOfBroker, metadata::kBackoffMax,
           "The longest back-off of any share group. A longer one is refused, or shortened if it is already set."),
       KONTIKI_FIELD(group_defaults.backoff_max_ms)},
      {switched("errors.deadletterqueue.auto.create.topics.enable",
                "Creates a share group's dead-letter topic with its first dead letter."),
       KONTIKI_FIELD(group_defaults.creates_dead_letter_topics)},
      {ranged("metrics.topics.max", 0, 100'000,
              "The most topics with metrics of their own. The rest are summed."),
       KONTIKI_FIELD(metrics_topics_max)},
      {ranged(
           "metrics.groups.max", 0, 100'000,
           "The most pairs of consumer group and topic with lag metrics of their own. The rest are summed."),
       KONTIKI_FIELD(metrics_groups_max)},
      {{"log.level",
        ConfigType::kString,
        "",
        "The lowest level that is logged: debug, info, warning or error.",
        0,
        0,
        {"debug", "info", "warning", "error"}},
       KONTIKI_FIELD(log_level)},
  };
}

#undef KONTIKI_FIELD

}  // namespace

std::string LiveSetting::text(const BrokerOptions& options) const {
  const std::int64_t value = get(options);
  if (topic_config == kCleanupPolicy)
    return std::string(cleanup_policy_text(static_cast<CleanupPolicy>(value)));
  return config.allowed.empty() ? std::to_string(value)
                                : std::string(config.allowed[static_cast<std::size_t>(value)]);
}

bool LiveSetting::set_text(BrokerOptions& options, std::string_view value) const {
  if (metadata::check_value(config, value)) return false;
  std::int64_t number = std::ranges::find(config.allowed, value) - config.allowed.begin();
  if (config.allowed.empty()) std::from_chars(value.data(), value.data() + value.size(), number);
  if (topic_config == kCleanupPolicy) number = static_cast<std::int64_t>(cleanup_policy_named(value));
  set(options, number);
  return true;
}

std::span<const LiveSetting> live_settings() {
  static const std::vector<LiveSetting> kTable = [] {
    std::vector<LiveSetting> table = make_live_settings();
    std::ranges::move(newer_topic_defaults(), std::back_inserter(table));
    std::ranges::move(membership_settings(), std::back_inserter(table));
    std::ranges::move(healing_settings(), std::back_inserter(table));
    return table;
  }();
  return kTable;
}

const LiveSetting* find_live_setting(std::string_view name) {
  for (const LiveSetting& setting : live_settings())
    if (setting.config.name == name) return &setting;
  return nullptr;
}

void copy_live_settings(const BrokerOptions& from, BrokerOptions& to) {
  for (const LiveSetting& setting : live_settings()) setting.set(to, setting.get(from));
}

void apply_stored_settings(const metadata::Cluster& cluster, BrokerOptions& options) {
  options.stored_for.clear();
  for (const NodeId scope : {metadata::kAllBrokers, options.node_id})
    for (const auto& [name, value] : cluster.configs_of_broker(scope)) {
      // A newer version may have stored a name or a value that this one does not know.
      const LiveSetting* setting = find_live_setting(name);
      if (setting != nullptr && !options.pinned.contains(name) && setting->set_text(options, value))
        options.stored_for[name] = scope;
    }
  options.limits.connections_max = std::min(options.limits.connections_max, options.connections_possible);
}

std::size_t learner_rate(const BrokerOptions& options) {
  const std::size_t usual = options.node.learner_bytes_per_second;
  const std::int64_t throttle = std::min(options.leader_throttle, options.follower_throttle);
  if (throttle == kNoThrottle) return usual;
  const auto rate = static_cast<std::size_t>(std::clamp(throttle, kLearnerRateMin, kLearnerRateMax));
  return options.pinned.contains(kMoveRate) ? std::min(rate, usual) : rate;
}

metadata::TopicSettings topic_settings(metadata::Configs configs, const BrokerOptions& options) {
  for (const LiveSetting& setting : live_settings())
    if (!setting.topic_config.empty() && follows_broker_default(configs, setting.topic_config))
      configs.try_emplace(std::string(setting.topic_config), setting.text(options));
  return metadata::topic_settings(configs);
}

metadata::GroupSettings group_settings(const metadata::Cluster& cluster, const std::string& group,
                                       const BrokerOptions& options) {
  return metadata::group_settings(cluster.configs_of_group(group), options.group_defaults);
}

metadata::SessionTimes session_times(const metadata::Cluster& cluster, const std::string& group,
                                     metadata::SessionKind kind, const BrokerOptions& options) {
  return metadata::session_times(cluster.configs_of_group(group), kind, options.group_defaults);
}

}  // namespace kontiki::broker
