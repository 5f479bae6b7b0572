#include "metadata/settings/inert_configs.h"

#include <cstdint>

namespace kontiki::metadata {
namespace {

constexpr std::string_view kAllThrottled =
    "No effect: a broker's throttled rate applies to all replicas that it fills.";

}  // namespace

// They tune what works otherwise here. They are taken, kept and shown all the same: tools copy them from
// topics of other clusters, and the topic does what it is for without them. What would be a broken promise is
// refused.
std::vector<TopicConfig> settings_without_effect() {
  return {
      {.name = "file.delete.delay.ms",
       .type = ConfigType::kLong,
       .default_value = "60000",
       .documentation = "No effect: unused files are removed at once.",
       .min = 0,
       .max = INT64_MAX},
      {.name = "flush.messages",
       .type = ConfigType::kLong,
       .default_value = "9223372036854775807",
       .documentation = "No effect: every record is on the disk of a majority before it is acknowledged.",
       .min = 1,
       .max = INT64_MAX},
      {.name = "flush.ms",
       .type = ConfigType::kLong,
       .default_value = "9223372036854775807",
       .documentation = "No effect: every record is on the disk of a majority before it is acknowledged.",
       .min = 0,
       .max = INT64_MAX},
      {.name = "follower.replication.throttled.replicas",
       .type = ConfigType::kList,
       .default_value = "",
       .documentation = kAllThrottled},
      {.name = "leader.replication.throttled.replicas",
       .type = ConfigType::kList,
       .default_value = "",
       .documentation = kAllThrottled},
      {.name = "index.interval.bytes",
       .type = ConfigType::kInt,
       .default_value = "4096",
       .documentation = "No effect: indexes are as dense as the brokers need them.",
       .min = 0,
       .max = INT32_MAX},
      {.name = "message.downconversion.enable",
       .type = ConfigType::kBoolean,
       .default_value = "true",
       .documentation = "No effect: no client is old enough to need another format."},
      {.name = "message.format.version",
       .type = ConfigType::kString,
       .default_value = "3.0-IV1",
       .documentation = "No effect: records are kept in format 2."},
      {.name = "message.timestamp.difference.max.ms",
       .type = ConfigType::kLong,
       .default_value = "9223372036854775807",
       .documentation =
           "No effect: message.timestamp.before.max.ms and message.timestamp.after.max.ms count.",
       .min = INT64_MAX,
       .max = INT64_MAX,
       .why = "set message.timestamp.before.max.ms and message.timestamp.after.max.ms"},
      {.name = "preallocate",
       .type = ConfigType::kBoolean,
       .default_value = "false",
       .documentation = "No effect: the write-ahead log allocates its files ahead."},
      {.name = "segment.index.bytes",
       .type = ConfigType::kInt,
       .default_value = "10485760",
       .documentation = "No effect: indexes grow as they need to.",
       .min = 4,
       .max = INT32_MAX},
      {.name = "segment.jitter.ms",
       .type = ConfigType::kLong,
       .default_value = "0",
       .documentation = "No effect: each partition closes its segments by the times of its own records.",
       .min = 0,
       .max = INT64_MAX},
  };
}

// What Kafka can do and these brokers do not need to: taken as long as it is off, as tools copy that, too.
std::vector<TopicConfig> settings_of_missing_features() {
  return {
      {.name = "remote.log.copy.disable",
       .type = ConfigType::kBoolean,
       .default_value = "false",
       .documentation = "No effect.",
       .allowed = {"false"},
       .why = kNotTiered},
      {.name = "remote.log.delete.on.disable",
       .type = ConfigType::kBoolean,
       .default_value = "false",
       .documentation = "No effect.",
       .allowed = {"false"},
       .why = kNotTiered},
  };
}

}  // namespace kontiki::metadata
