#include "multiraft/learner_budget.h"

#include "multiraft/log_reader.h"

#include <algorithm>
#include <utility>

namespace kontiki::multiraft {
namespace {

// A learner's share of time: what is not used up is saved for so long.
constexpr std::int64_t kBurstUs = 250'000;
constexpr std::int64_t kSecondUs = 1'000'000;
// More is not saved for learners that are down or slow: they get the rest as evenly as what is old.
constexpr std::int64_t kOwedBytesMax = 64 << 20;

}  // namespace

// The bytes that a higher rate has saved would let a whole move pass a new throttle.
void LearnerBudget::set_rate(std::size_t rate) {
  if (rate < std::exchange(rate_, rate)) learner_bytes_ = std::min<std::int64_t>(learner_bytes_, 0);
}

// What is written meanwhile is added to the bucket. Otherwise a replica that is written to faster than the
// bucket fills up would leave its learners ever further behind.
void LearnerBudget::add_proposed(const Replica& replica, std::span<const Entry> entries) {
  const std::size_t learners = replica.core().configuration().learners.size();
  if (learners == 0 || replica.id() == kMetadataLog) return;
  const std::size_t bytes = payload_bytes(entries);
  if (learner_bytes_ < kOwedBytesMax) learner_bytes_ += static_cast<std::int64_t>(bytes * learners);
}

// The learners of the metadata are brokers that do not vote on it: they stay what they are, and must not wait
// for what others are filled with.
bool LearnerBudget::is_being_filled(const Replica& replica, NodeId peer) {
  return replica.id() != kMetadataLog && Configuration::has(replica.core().configuration().learners, peer);
}

bool LearnerBudget::may_fill(const Replica& replica, NodeId peer) {
  if (!is_being_filled(replica, peer)) return true;
  was_wanted_ = true;
  set_filling(true);
  const std::int64_t now = clock_.monotonic_us();
  const std::int64_t rate = static_cast<std::int64_t>(rate_) / (1 + other_shards_);
  const std::int64_t passed = std::min(now - learner_at_us_, kBurstUs);
  const std::int64_t burst = std::max<std::int64_t>(1, rate * kBurstUs / kSecondUs);
  // Whole microseconds of the rate; the rest stays for the next call.
  const std::int64_t gained = rate * passed / kSecondUs;
  if (gained > 0 || passed == kBurstUs) {
    if (learner_bytes_ < burst) learner_bytes_ = std::min(learner_bytes_ + gained, burst);
    learner_at_us_ = now;
  }
  return learner_bytes_ > 0;
}

void LearnerBudget::charge(const Replica& replica, NodeId peer, std::uint64_t bytes) {
  if (is_being_filled(replica, peer)) learner_bytes_ -= static_cast<std::int64_t>(bytes);
}

void LearnerBudget::release_unused_share() {
  if (!std::exchange(was_wanted_, false)) set_filling(false);
}

void LearnerBudget::set_filling(bool is_filling) {
  if (std::exchange(is_filling_, is_filling) != is_filling) announce_(is_filling);
}

}  // namespace kontiki::multiraft
