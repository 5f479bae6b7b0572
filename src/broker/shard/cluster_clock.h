// ClusterClock: the clock of a broker. Its wall clock is the machine's while that agrees with the majority's. Otherwise
// it goes on from the last agreed time by the steady clock. The ClockWatch tells it that time. See docs/design/consensus.md.
//
// Owned by the ClusterNode; every thread may read it. An offset is the wall clock minus the steady clock, in ms.
#pragma once

#include "env/clock.h"

#include <atomic>
#include <cstdint>
#include <limits>
#include <optional>

namespace kontiki::broker {

class ClusterClock final : public env::Clock {
 public:
  // A step ahead of this size counts for due times at once.
  static constexpr std::int64_t kSmallStepMs = 60'000;
  // So does this time between two runs of a broker.
  static constexpr std::int64_t kOutageMs = 86'400'000;

  explicit ClusterClock(const env::Clock& machine) : machine_(machine) {}

  // Before other threads read the clock. `remembered_ms`: the last due time of an earlier run, or 0. The rules for a
  // start hold for `start_ms`.
  void begin(std::int64_t remembered_ms, std::int64_t start_ms);

  std::int64_t monotonic_us() const override { return machine_.monotonic_us(); }
  std::int64_t wall_ms() const override;
  std::int64_t core_wait_us() const override { return machine_.core_wait_us(); }
  // Delayed records are due and records expire by this time. It is the wall clock, but does not follow a large step ahead
  // until trust() confirms it.
  std::int64_t due_ms() const;

  std::int64_t steady_ms() const { return monotonic_us() / 1000; }
  std::int64_t machine_offset_ms() const { return machine_.wall_ms() - steady_ms(); }
  // None: no comparison has given a result, and the machine's clock counts.
  std::optional<std::int64_t> agreed_offset_ms() const;
  void set_agreed_offset_ms(std::optional<std::int64_t> offset_ms) { agreed_ms_ = offset_ms.value_or(kNone); }

  // Another broker has told its time since the start, whether or not a majority agrees.
  bool is_compared() const { return is_compared_; }
  void set_compared() { is_compared_ = true; }

  // Another source has this time now. It confirms a wall clock that is at most a small step ahead of it.
  void trust(std::int64_t time_ms);
  // A producer has given a record this timestamp. It can confirm the wall clock after a long outage.
  void witness(std::int64_t timestamp_ms) {
    if (wants_witness_.load(std::memory_order_relaxed)) trust_if_near(timestamp_ms);
  }
  void trust_if_near(std::int64_t time_ms);

 private:
  static constexpr std::int64_t kNone = std::numeric_limits<std::int64_t>::min();

  void raise_trusted(std::int64_t offset_ms) const;

  const env::Clock& machine_;
  std::int64_t start_ends_ms_ = kNone;  // on the steady clock
  std::atomic<std::int64_t> agreed_ms_ = kNone;
  std::atomic<bool> is_compared_ = false;
  mutable std::atomic<std::int64_t> trusted_ms_ = kNone;  // the highest offset that due_ms() has followed
  mutable std::atomic<bool> wants_witness_ = false;
};

}  // namespace kontiki::broker
