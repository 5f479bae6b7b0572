// The settings of a topic: one table with name, type, default, meaning and allowed values, from which
// CreateTopics and IncrementalAlterConfigs check, and DescribeConfigs answers. Checked by the proposer, never
// in Cluster::apply: programs of different versions, with different tables, must apply a log alike.
#pragma once

#include "base/limits.h"
#include "metadata/settings/config_row.h"
#include "metadata/settings/queue_rules.h"
#include "metadata/types.h"

#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::metadata {

// Nothing if the (tidy) value is one of the setting's; else a sentence for the user.
std::optional<std::string> check_value(const TopicConfig& config, std::string_view value);
// As Kafka reads it: without blanks around it and its items, and true and false in small letters.
std::string tidy_value(const TopicConfig* config, std::string_view value);

std::span<const TopicConfig> topic_configs();  // by name
const TopicConfig* find_topic_config(std::string_view name);
std::string tidy_topic_config(std::string_view name, std::string_view value);
// Nothing if the (tidy) value may be set; else a sentence for the user (Error::kInvalidConfig).
std::optional<std::string> check_topic_config(std::string_view name, std::string_view value);
std::optional<std::string> check_topic_configs(const Configs& configs);
// Likewise for what depends on the number of replicas of the topic's partitions.
std::optional<std::string> check_replica_configs(const Configs& configs, std::size_t replicas);
// The value of a setting of a topic: its own, or the default. The setting must be in the table.
std::string_view topic_config_value(const Configs& configs, std::string_view name);
// Likewise, but a value that this program cannot read (set by a newer one) counts as the default.
std::string_view readable_topic_config(const Configs& configs, std::string_view name);

// Whether the setting concerns queues, share groups or delays.
bool is_queue_config(std::string_view name);
// Whether the setting is Kontiki's own, and unknown to Kafka's tools.
bool is_own_topic_config(std::string_view name);
inline constexpr std::string_view kDeliveryTopic = "delivery.topic";
inline constexpr std::string_view kTakesDeadLetters = "errors.deadletterqueue.group.enable";

// The settings of a topic for share groups and delays.
struct QueueSettings {
  std::string delivery_topic = {};  // empty: records stay here
  bool has_ttl = false;
  bool keeps_unfinished = false;
  std::int64_t retention_finished_ms = -1;
  std::optional<QueueRules> rules = {};  // none: the topic is not a queue
  bool takes_results = false;            // see result_topics.h
  bool keeps_results() const { return rules && rules->results_ms != 0; }
  bool obeys_ttl() const { return has_ttl || rules; }
  bool delays_jobs() const { return rules && delivery_topic.empty(); }  // they wait in the queue itself
  friend bool operator==(const QueueSettings&, const QueueSettings&) = default;
};

// The values of compression.type, in the order of its row in the table.
enum class CompressionType : std::uint8_t { kGzip, kLz4, kProducer, kSnappy, kUncompressed, kZstd };

struct Compression {
  CompressionType type = CompressionType::kProducer;
  std::int8_t level = 0;  // of that codec
  friend bool operator==(const Compression&, const Compression&) = default;
};

// The settings that the broker acts on, as numbers. -1 means unlimited where Kafka says so.
struct TopicSettings {
  std::int64_t retention_ms = 604'800'000;
  std::int64_t retention_bytes = -1;
  std::int64_t segment_bytes = static_cast<std::int64_t>(limits::kSegmentBytes);
  std::int64_t max_message_bytes = static_cast<std::int64_t>(limits::kMessageBytesMax);
  bool log_append_time = false;
  std::int64_t message_timestamp_after_max_ms = 3'600'000;
  std::int64_t message_timestamp_before_max_ms = std::numeric_limits<std::int64_t>::max();
  bool is_compacted = false;
  std::int64_t delete_retention_ms = 86'400'000;
  std::int64_t min_compaction_lag_ms = 0;
  std::int64_t max_compaction_lag_ms = std::numeric_limits<std::int64_t>::max();
  std::int64_t segment_ms = 604'800'000;
  double min_cleanable_dirty_ratio = 0.5;
  QueueSettings queue = {};
  bool checks_schemas = false;
  Compression compression = {};
  bool is_tiered = false;
  std::int64_t local_retention_ms = -1;
  std::int64_t local_retention_bytes = -1;
  friend bool operator==(const TopicSettings&, const TopicSettings&) = default;
};
// A value that this program cannot read (set by a newer one) counts as the default.
TopicSettings topic_settings(const Configs& configs);

}  // namespace kontiki::metadata
