#include "broker/shard/cluster_clock.h"

#include <cstdlib>

namespace kontiki::broker {
namespace {

// The machine's clock counts within this distance of the agreed time. A larger step waits for the next comparison.
constexpr std::int64_t kUnnoticedStepMs = 250;

}  // namespace

void ClusterClock::begin(std::int64_t remembered_ms, std::int64_t start_ms) {
  if (remembered_ms <= 0) return raise_trusted(machine_offset_ms());
  start_ends_ms_ = steady_ms() + start_ms;
  raise_trusted(remembered_ms - steady_ms());
}

std::int64_t ClusterClock::wall_ms() const {
  const std::int64_t own_ms = machine_.wall_ms();
  const std::int64_t offset_ms = agreed_ms_.load(std::memory_order_relaxed);
  if (offset_ms == kNone) return own_ms;
  const std::int64_t agreed_ms = steady_ms() + offset_ms;
  return std::abs(own_ms - agreed_ms) <= kUnnoticedStepMs ? own_ms : agreed_ms;
}

std::int64_t ClusterClock::due_ms() const {
  const std::int64_t now_ms = wall_ms(), steady = steady_ms();
  const std::int64_t trusted_ms = steady + trusted_ms_.load(std::memory_order_relaxed);
  const bool is_starting = steady < start_ends_ms_;
  const bool is_plausible = now_ms <= trusted_ms + (is_starting ? kOutageMs : kSmallStepMs);
  const bool wants_witness = is_starting && !is_plausible;
  if (wants_witness_.load(std::memory_order_relaxed) != wants_witness) wants_witness_ = wants_witness;
  if (!is_plausible) return trusted_ms;
  raise_trusted(now_ms - steady);
  return now_ms;
}

std::optional<std::int64_t> ClusterClock::agreed_offset_ms() const {
  const std::int64_t offset_ms = agreed_ms_;
  return offset_ms == kNone ? std::nullopt : std::optional(offset_ms);
}

void ClusterClock::trust(std::int64_t time_ms) {
  const std::int64_t now_ms = wall_ms();
  if (now_ms - kSmallStepMs <= time_ms) raise_trusted(now_ms - steady_ms());
}

void ClusterClock::trust_if_near(std::int64_t time_ms) {
  if (time_ms <= wall_ms() + kSmallStepMs) trust(time_ms);
}

void ClusterClock::raise_trusted(std::int64_t offset_ms) const {
  std::int64_t before = trusted_ms_.load(std::memory_order_relaxed);
  while (before < offset_ms && !trusted_ms_.compare_exchange_weak(before, offset_ms)) {
  }
}

}  // namespace kontiki::broker
