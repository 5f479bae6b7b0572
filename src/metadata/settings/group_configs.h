// The settings of share groups and consumer groups, in a table like that of topics. They are kept for a name,
// whether there is such a group or not. Checked by the proposer, never in Cluster::apply.
#pragma once

#include "metadata/settings/topic_configs.h"
#include "metadata/types.h"

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace kontiki::metadata {

inline constexpr std::string_view kDeadLetterTopic = "errors.deadletterqueue.topic.name";
inline constexpr std::string_view kRecordLockDuration = "share.record.lock.duration.ms";
inline constexpr std::string_view kShareOrdered = "share.ordered";
inline constexpr std::string_view kBackoffMax = "share.release.backoff.max.ms";
// These settings of the broker bound a group's locks and back-offs.
inline constexpr std::string_view kRecordLockDurationMax = "group.share.max.record.lock.duration.ms";
inline constexpr std::string_view kBackoffMaxOfBroker = "group.share.max.release.backoff.ms";
inline constexpr std::int32_t kHalfADayMs = 43'200'000;  // the longest lock and the longest back-off

std::span<const TopicConfig> group_configs();  // by name
const TopicConfig* find_group_config(std::string_view name);
// Nothing if the (tidy) value may be set; else a sentence for the user (Error::kInvalidConfig).
std::optional<std::string> check_group_config(std::string_view name, std::string_view value);

// Where a share group begins in a partition that it has not read yet.
enum class GroupStart : std::uint8_t { kLatest, kEarliest, kByDuration };

// The settings as numbers.
struct GroupSettings {
  std::int32_t record_lock_duration_ms = 0;
  std::int32_t delivery_count_limit = 0;  // or kUnlimitedTries
  std::int32_t partition_max_record_locks = 0;
  std::int32_t assignment_interval_ms = 1'000;
  bool renew_acknowledge_enable = true;
  bool reads_committed = false;
  GroupStart start = GroupStart::kLatest;
  std::int64_t start_before_ms = 0;  // kByDuration: so long before now
  std::int32_t backoff_ms = 0;       // 0: off
  std::int32_t backoff_max_ms = 60'000;
  bool backoff_doubles = false;
  std::string dead_letter_topic = {};  // empty: none
  bool copies_dead_letters = false;
  bool is_ordered = false;  // by key
  bool is_paused = false;
  JobLimits limits = {};
  // The leader sets this for a queue's own group, in a partition with open children.
  bool has_children = false;
  friend bool operator==(const GroupSettings&, const GroupSettings&) = default;
};

// The kinds of groups whose sessions the broker times. Members of a classic group name their own timeout.
enum class SessionKind : std::uint8_t { kConsumer, kShare };
struct SessionTimes {
  std::int32_t timeout_ms = 0;
  std::int32_t heartbeat_interval_ms = 0;  // Invariant: below the timeout.
  friend bool operator==(const SessionTimes&, const SessionTimes&) = default;
};
// The broker's values for groups that set none, and its bounds for the values that groups set.
struct SessionDefaults {
  std::int32_t timeout_ms = 45'000;
  std::int32_t timeout_min_ms = 6'000;
  std::int32_t timeout_max_ms = 60'000;
  std::int32_t heartbeat_interval_ms = 5'000;
  std::int32_t heartbeat_interval_min_ms = 1'000;
  std::int32_t heartbeat_interval_max_ms = 15'000;
};

// The ways in which a group with members may change its protocol. An upgrade leads from classic to consumer.
enum class MigrationPolicy : std::uint8_t { kBidirectional, kUpgrade, kDowngrade, kDisabled };

// The broker's part of the settings: values for groups that set none, and rules for all groups.
struct GroupDefaults {
  SessionDefaults consumer_sessions = {};
  SessionDefaults share_sessions = {};
  MigrationPolicy migration_policy = MigrationPolicy::kBidirectional;
  std::int32_t share_size_max = 200;

  std::int32_t record_lock_duration_ms = 30'000;
  std::int32_t delivery_count_limit = 5;
  std::int32_t partition_max_record_locks = 2'000;

  std::int32_t record_lock_duration_max_ms = kHalfADayMs;
  std::int32_t backoff_max_ms = kHalfADayMs;
  std::string dead_letter_prefix = "dlq.";  // of a topic's name when a group names it
  bool creates_dead_letter_topics = false;
};

// The value must have passed check_group_config. The result is a sentence if it breaks a rule of the broker.
std::optional<std::string> check_broker_rules(std::string_view name, std::string_view value,
                                              const GroupDefaults& defaults);
// A value that this program cannot read (set by a newer one) counts as the default.
GroupSettings group_settings(const Configs& configs, const GroupDefaults& defaults);
SessionTimes session_times(const Configs& configs, SessionKind kind, const GroupDefaults& defaults);
// The settings of a group in a topic. The rules of a queue come before the group's own settings.
GroupSettings in_topic(GroupSettings settings, const QueueSettings& topic);

}  // namespace kontiki::metadata
