// Config: the settings of a coordinator. Only the retention of offsets changes while it runs. A value.
#pragma once

#include "base/limits.h"

#include <cstddef>
#include <cstdint>

namespace kontiki::group {

// Config::lingering_ms of a broker that does not set offsets.retention.minutes.
inline constexpr std::int64_t kLingeringOffsetsMs = std::int64_t{365} * 86'400'000;

// By the names and defaults of Kafka's settings.
struct Config {
  std::int32_t session_timeout_min_ms = 6'000;            // group.min.session.timeout.ms
  std::int32_t session_timeout_max_ms = 1'800'000;        // group.max.session.timeout.ms
  std::size_t group_size_max = limits::kGroupMembersMax;  // group.max.size
  std::int64_t initial_rebalance_delay_ms = 3'000;        // group.initial.rebalance.delay.ms
  std::int64_t newcomer_timeout_ms = 300'000;  // that a new member may spend in its first join phase
  std::size_t offset_metadata_bytes_max = limits::kGroupOffsetMetadataBytesMax;  // offset.metadata.max.bytes
  std::int64_t offsets_retention_ms = 604'800'000;                               // offsets.retention.minutes
  std::int64_t retention_check_interval_ms = 600'000;  // offsets.retention.check.interval.ms
  // If this is longer than offsets_retention_ms, an offset *lingers* up to this age. It goes earlier if its partition's start
  // has passed it, or if the coordinator needs the room.
  std::int64_t lingering_ms = 0;
};

}  // namespace kontiki::group
