// The rule by which a broker finds the majority's time among the brokers' clocks. See docs/design/consensus.md.
// An offset is a wall clock minus this broker's steady clock, in ms.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

namespace kontiki::broker {

inline constexpr std::int64_t kClocksAgreeMs = 1'000;

struct ClockSample {
  std::int64_t machine_ms = 0;                 // the offset of the broker's own clock
  std::optional<std::int64_t> agreed_ms = {};  // the offset that it has agreed on
};

// Returns the offset by which this broker goes from now on. None: no time is agreed, so its own clock counts.
// A majority is more than half of the samples and of the metadata's `voters`. `least_ms` continues the time that the data
// folder remembers: a clock before it is probably wrong.
std::optional<std::int64_t> agreed_offset_ms(const ClockSample& own, const std::vector<ClockSample>& others,
                                             std::size_t voters, std::optional<std::int64_t> least_ms = {});

}  // namespace kontiki::broker
