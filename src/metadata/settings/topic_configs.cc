#include "metadata/settings/topic_configs.h"

#include "base/check.h"
#include "metadata/schemas/id_checks.h"
#include "metadata/settings/inert_configs.h"
#include "metadata/settings/key_partitioner.h"
#include "metadata/settings/queue_configs.h"
#include "metadata/settings/queue_restoring.h"
#include "metadata/settings/sqs_configs.h"
#include "metadata/tiering.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cctype>
#include <charconv>
#include <limits>
#include <unordered_map>
#include <utility>

namespace kontiki::metadata {
namespace {

constexpr std::int64_t kLongMax = std::numeric_limits<std::int64_t>::max();
constexpr std::int64_t kSegmentBytesMin = 1 << 20;
constexpr std::int64_t kIntMax = std::numeric_limits<std::int32_t>::max();

std::vector<TopicConfig> settings() {
  return {
      {.name = "cleanup.policy",
       .type = ConfigType::kList,
       .default_value = "delete",
       .documentation =
           "What happens to old records: \"delete\" removes whole segments by age and size, "
           "\"compact\" removes records that a newer one of their key replaces. Empty: all records stay.",
       .allowed = {"compact", "delete"}},
      {.name = "delete.retention.ms",
       .type = ConfigType::kLong,
       .default_value = "86400000",
       .documentation = "A compacted topic keeps the deletion of a key for at least this long.",
       .min = 0,
       .max = kLongMax},
      {.name = "max.compaction.lag.ms",
       .type = ConfigType::kLong,
       .default_value = "9223372036854775807",
       .documentation = "Compaction removes a replaced record at most this long after its replacement.",
       .min = 1,
       .max = kLongMax},
      {.name = "max.message.bytes",
       .type = ConfigType::kInt,
       .default_value = "1048588",
       .documentation =
           "The largest record batch that is accepted, in bytes as its producer sends it. No batch is larger than a request, which has at most 100 MiB.",
       .min = 0,
       .max = kIntMax},
      {.name = "message.timestamp.after.max.ms",
       .type = ConfigType::kLong,
       .default_value = "3600000",
       .documentation = "How far the timestamp of a record may lie ahead of the broker's clock.",
       .min = 0,
       .max = kLongMax},
      {.name = "message.timestamp.before.max.ms",
       .type = ConfigType::kLong,
       .default_value = "9223372036854775807",
       .documentation = "How far the timestamp of a record may lie behind the broker's clock.",
       .min = 0,
       .max = kLongMax},
      {.name = "message.timestamp.type",
       .type = ConfigType::kString,
       .default_value = "CreateTime",
       .documentation = "Whether records keep the time of the producer or get that of the append.",
       .allowed = {"CreateTime", "LogAppendTime"}},
      {.name = "min.cleanable.dirty.ratio",
       .type = ConfigType::kDouble,
       .default_value = "0.5",
       .documentation = "Compaction begins when this share of the log has not been compacted yet.",
       .min = 0,
       .max = 1},
      {.name = "min.compaction.lag.ms",
       .type = ConfigType::kLong,
       .default_value = "0",
       .documentation = "Compaction keeps each record for at least this long.",
       .min = 0,
       .max = kLongMax},
      {.name = "min.insync.replicas",
       .type = ConfigType::kInt,
       .default_value = "1",
       .documentation =
           "A record is acknowledged when a majority of the replicas has it on disk. A value above "
           "the majority is refused.",
       .min = 1,
       .max = kIntMax},
      {.name = "retention.bytes",
       .type = ConfigType::kLong,
       .default_value = "-1",
       .documentation =
           "The oldest segments are deleted when a partition is larger than this. -1: unlimited.",
       .min = -1,
       .max = kLongMax},
      {.name = "retention.ms",
       .type = ConfigType::kLong,
       .default_value = "604800000",
       .documentation = "A segment is deleted when its newest record is older than this. -1: unlimited.",
       .min = -1,
       .max = kLongMax},
      {.name = "segment.bytes",
       .type = ConfigType::kInt,
       .default_value = "1073741824",
       .documentation = "The size at which a segment is closed and a new one begun; 1 MiB at least.",
       .min = 14,
       .max = kIntMax},
      {.name = "segment.ms",
       .type = ConfigType::kLong,
       .default_value = "604800000",
       .documentation =
           "An expired message stays at most this much longer. A compacted topic closes its segment after this "
           "time, so that it can be compacted.",
       .min = 1,
       .max = kLongMax},
      {.name = "unclean.leader.election.enable",
       .type = ConfigType::kBoolean,
       .default_value = "false",
       .documentation = "A replica that lacks acknowledged records never becomes the leader.",
       .allowed = {"false"},
       .why = "acknowledged records would be lost"},
  };
}

std::vector<TopicConfig> compression_settings() {
  return {
      {.name = "compression.gzip.level",
       .type = ConfigType::kInt,
       .default_value = "-1",
       .documentation = "The level for compression.type=gzip. -1 is level 6.",
       .min = -1,
       .max = 9},
      {.name = "compression.lz4.level",
       .type = ConfigType::kInt,
       .default_value = "9",
       .documentation = "The level for compression.type=lz4. As in Kafka, 9 is the quickest.",
       .min = 1,
       .max = 17},
      {.name = "compression.type",
       .type = ConfigType::kString,
       .default_value = "producer",
       .documentation = "The codec in which new batches are stored. With producer, each keeps its own.",
       .allowed = {"gzip", "lz4", "producer", "snappy", "uncompressed", "zstd"}},
      {.name = "compression.zstd.level",
       .type = ConfigType::kInt,
       .default_value = "3",
       .documentation = "The level for compression.type=zstd.",
       .min = -131072,
       .max = 22},
  };
}

TopicConfig queue_partitioners_setting() {
  return {
      .name = kQueuePartitioners,
      .type = ConfigType::kList,
      .default_value = kAllPartitioners,
      .documentation =
          "The partitioners that the producers of an ordered queue or subscription may use. The first keys narrow the "
          "list down to one, and a key in another partition is refused. any: the producers keep each key in one partition.",
      .allowed = {"murmur2", "crc32", "fnv1a", kAnyPartitioner}};
}

TopicConfig partitioner_setting() {
  return {
      .name = kKeyPartitioner,
      .type = ConfigType::kString,
      .default_value = kPartitionerOfNewTopics,
      .documentation =
          "How Kontiki's own writers choose the partition of a key: murmur2 as Java's producer, "
          "crc32 as librdkafka, fnv1a as Sarama. With per-writer, HTTP uses murmur2 and the commands use crc32.",
      .allowed = {"crc32", "fnv1a", kPartitionerOfNewTopics, kPerWriter}};
}

const std::vector<TopicConfig>& table() {
  static const std::vector<TopicConfig> kTable = [] {
    std::vector<TopicConfig> all = settings();
    for (TopicConfig& config : compression_settings()) all.push_back(std::move(config));
    for (TopicConfig& config : tiering_configs()) all.push_back(std::move(config));
    all.push_back(partitioner_setting());
    all.push_back(queue_partitioners_setting());
    all.push_back({kQueueRestoring, ConfigType::kBoolean, "false",
                   "Whether no job of a paused queue expires, and LogAppendTime keeps the time of a batch. "
                   "`kontiki restore` sets it for a while."});
    all.push_back({kQueueMerged, ConfigType::kString, "",
                   "How far `kontiki restore --merge` has come. The command sets it."});
    all.push_back(
        {kTakesResults, ConfigType::kBoolean, "false",
         "Whether the topic results.NAME takes the results of the queue NAME. The brokers set it."});
    for (const TopicConfig& config : settings_of_queues()) all.push_back(config);
    for (const TopicConfig& config : queue_rule_configs()) all.push_back(config);
    for (const TopicConfig& config : sqs_configs()) all.push_back(config);
    for (TopicConfig& config : schema_check_configs()) all.push_back(std::move(config));
    for (TopicConfig& config : settings_without_effect()) all.push_back(std::move(config));
    for (TopicConfig& config : settings_of_missing_features()) all.push_back(std::move(config));
    std::ranges::sort(all, {}, &TopicConfig::name);
    return all;
  }();
  return kTable;
}

// Of a setting that Kafka has, for the message that refuses it.
std::string_view why_missing(std::string_view name) {
  return name.starts_with("remote.") ? kNotTiered : std::string_view();
}

std::string no_such_setting(std::string_view name) {
  const std::string_view why = why_missing(name);
  if (why.empty()) return fmt::format("there is no topic setting \"{}\"", name);
  return fmt::format("the topic setting \"{}\" of Kafka does not exist here: {}", name, why);
}

std::optional<std::int64_t> number(std::string_view text) {
  std::int64_t value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc{} || end != text.data() + text.size()) return std::nullopt;
  return value;
}

std::optional<double> fraction(std::string_view text) {
  double value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc{} || end != text.data() + text.size()) return std::nullopt;
  return value;
}

std::optional<std::string> check_number(const TopicConfig& config, std::string_view value) {
  const auto n = number(value);
  if (n && config.min <= *n && *n <= config.max) return std::nullopt;
  if (config.min == config.max)
    return fmt::format("{} must be {}, not \"{}\": {}", config.name, config.min, value, config.why);
  return fmt::format("{} must be a whole number from {} to {}, not \"{}\"{}{}", config.name, config.min,
                     config.max, value, config.why.empty() ? "" : ": ", config.why);
}

std::optional<std::string> check_share(const TopicConfig& config, std::string_view value) {
  const auto n = fraction(value);
  if (n && static_cast<double>(config.min) <= *n && *n <= static_cast<double>(config.max))
    return std::nullopt;
  return fmt::format("{} must be a number from {} to {}, not \"{}\"", config.name, config.min, config.max,
                     value);
}

std::optional<std::string> check_choice(const TopicConfig& config, std::string_view value) {
  if (config.allowed.empty() ||
      std::find(config.allowed.begin(), config.allowed.end(), value) != config.allowed.end())
    return std::nullopt;
  std::string message =
      fmt::format("{} must be {}, not \"{}\"", config.name, fmt::join(config.allowed, " or "), value);
  if (!config.why.empty()) message += fmt::format(": {}", config.why);
  return message;
}

std::optional<std::string> check_list(const TopicConfig& config, std::string_view value) {
  if (value.empty()) return std::nullopt;
  while (true) {
    const std::size_t comma = value.find(',');
    if (auto message = check_choice(config, value.substr(0, comma))) return message;
    if (comma == std::string_view::npos) return std::nullopt;
    value.remove_prefix(comma + 1);
  }
}

Compression compression_of(const Configs& configs) {
  const std::string_view codec = readable_topic_config(configs, "compression.type");
  const auto& codecs = find_topic_config("compression.type")->allowed;
  Compression compression{
      .type = static_cast<CompressionType>(std::ranges::find(codecs, codec) - codecs.begin())};
  const std::string level = fmt::format("compression.{}.level", codec);
  // The levels of zstd below the range of the field hardly compress at all.
  if (find_topic_config(level) != nullptr)
    compression.level = static_cast<std::int8_t>(
        std::max<std::int64_t>(number(readable_topic_config(configs, level)).value_or(0), INT8_MIN));
  return compression;
}

}  // namespace

std::span<const TopicConfig> topic_configs() {
  return table();
}

const TopicConfig* find_topic_config(std::string_view name) {
  static const auto kByName = [] {
    std::unordered_map<std::string_view, const TopicConfig*> all;
    for (const TopicConfig& config : table()) all.emplace(config.name, &config);
    return all;
  }();
  const auto it = kByName.find(name);
  return it == kByName.end() ? nullptr : it->second;
}

bool is_queue_config(std::string_view name) {
  return name.starts_with("queue.") || name.starts_with("sqs.") ||
         std::ranges::find(settings_of_queues(), name, &TopicConfig::name) != settings_of_queues().end();
}

bool is_own_topic_config(std::string_view name) {
  return name == kKeyPartitioner || is_queue_config(name) || is_schema_check_config(name);
}

std::string tidy_topic_config(std::string_view name, std::string_view value) {
  std::string tidy = tidy_value(find_topic_config(name), value);
  // Kafka takes every negative size for unlimited.
  if (name == "retention.bytes" && number(tidy).value_or(0) < 0) return "-1";
  return tidy;
}

std::string tidy_value(const TopicConfig* config, std::string_view value) {
  const auto trim = [](std::string_view text) {
    constexpr std::string_view kBlanks = " \t\r\n";
    const std::size_t first = std::min(text.find_first_not_of(kBlanks), text.size());
    text.remove_prefix(first);
    return text.substr(0, text.find_last_not_of(kBlanks) + 1);
  };
  if (config == nullptr || config->type == ConfigType::kString) return std::string(trim(value));
  std::string tidy;
  for (std::size_t comma = 0; comma != std::string_view::npos; value.remove_prefix(comma + 1)) {
    comma = value.find(',');
    tidy += trim(value.substr(0, comma));
    if (comma == std::string_view::npos) break;
    tidy += ',';
  }
  if (config->type == ConfigType::kBoolean)
    for (char& letter : tidy) letter = static_cast<char>(std::tolower(static_cast<unsigned char>(letter)));
  return tidy;
}

std::optional<std::string> check_topic_config(std::string_view name, std::string_view value) {
  const TopicConfig* config = find_topic_config(name);
  return config == nullptr ? no_such_setting(name) : check_value(*config, value);
}

std::optional<std::string> check_value(const TopicConfig& config, std::string_view value) {
  switch (config.type) {
    case ConfigType::kInt:
    case ConfigType::kLong:
      return check_number(config, value);
    case ConfigType::kDouble:
      return check_share(config, value);
    case ConfigType::kBoolean:
      if (value == "true" || value == "false") return check_choice(config, value);
      return fmt::format("{} must be true or false, not \"{}\"", config.name, value);
    case ConfigType::kString:
      if ((config.name == kQueueRate || config.name == kQueueKeyRate) && !parse_job_rate(value))
        return fmt::format("{} must be {}, not \"{}\"", config.name, kJobRateForms, value);
      return check_choice(config, value);
    case ConfigType::kList:
      return check_list(config, value);
  }
  return std::nullopt;
}

std::optional<std::string> check_topic_configs(const Configs& configs) {
  for (const auto& [name, value] : configs)
    if (auto message = check_topic_config(name, value)) return message;
  return std::nullopt;
}

std::optional<std::string> check_replica_configs(const Configs& configs, std::size_t replicas) {
  const auto in_sync = configs.find("min.insync.replicas");
  if (in_sync == configs.end()) return std::nullopt;
  const std::size_t majority = replicas / 2 + 1;
  const auto wanted = number(in_sync->second);
  if (!wanted || *wanted <= static_cast<std::int64_t>(majority)) return std::nullopt;
  return fmt::format(
      "min.insync.replicas={} cannot be kept: a record is acknowledged when a majority of the replicas has "
      "it, "
      "which is {} of {}",
      in_sync->second, majority, replicas);
}

std::string_view topic_config_value(const Configs& configs, std::string_view name) {
  const TopicConfig* config = find_topic_config(name);
  CHECK(config != nullptr, "an unknown topic setting");
  const auto it = configs.find(std::string(name));
  return it == configs.end() ? config->default_value : std::string_view(it->second);
}

std::string_view readable_topic_config(const Configs& configs, std::string_view name) {
  const std::string_view value = topic_config_value(configs, name);
  const TopicConfig& config = *find_topic_config(name);
  return value == config.default_value || check_value(config, value) ? config.default_value : value;
}

TopicSettings topic_settings(const Configs& configs) {
  const auto readable = [&](std::string_view name) { return readable_topic_config(configs, name); };
  const auto integer = [&](std::string_view name) { return number(readable(name)).value_or(0); };
  const auto share = [&](std::string_view name) { return fraction(readable(name)).value_or(0); };
  const bool deletes = readable("cleanup.policy").contains("delete");
  const std::optional<QueueRules> rules = queue_rules(configs);
  const auto kept_ms = [&](std::string_view name) -> std::int64_t { return deletes ? integer(name) : -1; };
  return {.retention_ms = kept_ms("retention.ms"),
          .retention_bytes = deletes ? integer("retention.bytes") : -1,
          .segment_bytes = std::max(integer("segment.bytes"), kSegmentBytesMin),
          .max_message_bytes =
              std::min(integer("max.message.bytes"), static_cast<std::int64_t>(limits::kRequestBytesMax)),
          .log_append_time = readable("message.timestamp.type") == "LogAppendTime",
          .message_timestamp_after_max_ms = integer("message.timestamp.after.max.ms"),
          .message_timestamp_before_max_ms = integer("message.timestamp.before.max.ms"),
          .is_compacted = readable("cleanup.policy").contains("compact"),
          .delete_retention_ms = integer("delete.retention.ms"),
          .min_compaction_lag_ms = integer("min.compaction.lag.ms"),
          .max_compaction_lag_ms = integer("max.compaction.lag.ms"),
          .segment_ms = integer("segment.ms"),
          .min_cleanable_dirty_ratio = share("min.cleanable.dirty.ratio"),
          .queue = {.delivery_topic = std::string(readable(kDeliveryTopic)),
                    .has_ttl = readable("record.ttl.enable") == "true",
                    .keeps_unfinished =
                        readable(configs.contains("retention.unfinished") ? "retention.unfinished"
                                                                          : kTakesDeadLetters) == "true",
                    .retention_finished_ms = kept_ms("retention.finished.ms"),
                    .rules = rules,
                    .takes_results = !rules && readable(kTakesResults) == "true"},
          .checks_schemas = checks_key_schemas(configs) || checks_value_schemas(configs),
          .compression = compression_of(configs),
          .is_tiered = is_tiered(configs),
          .local_retention_ms = std::max<std::int64_t>(integer(kLocalRetentionMs), -1),
          .local_retention_bytes = std::max<std::int64_t>(integer(kLocalRetentionBytes), -1)};
}

}  // namespace kontiki::metadata
