#include "broker/shard/fresh_metadata.h"

#include "broker/shard/shard_context.h"

namespace kontiki::broker {

void FreshMetadata::catch_up(Done done) {
  if (waiters_.size() >= kWaitersMax) return done(false);
  waiters_.push_back(std::move(done));
  if (!is_busy_) begin_round();
}

// A command that changes nothing, once applied here, comes after every change that a client knows.
void FreshMetadata::begin_round() {
  is_busy_ = !waiters_.empty();
  if (!is_busy_) return;
  shard_.submit(metadata::SetTopicConfigs{.id = {}, .set = {}, .remove = {}}, kTimeoutUs,
                [this, waiters = std::exchange(waiters_, {})](const SubmitResult& result) mutable {
                  if (shard_.is_stopped()) return;
                  shard_.deadlines().after(kPauseUs, [this] { begin_round(); });
                  for (Done& done : waiters) done(result.has_value());
                });
}

void FreshMetadata::catch_up_for(std::uint64_t miss, Done done) {
  catch_up([this, miss, then = std::move(done)](bool is_current) mutable {
    if (misses_.size() >= kMissesMax) misses_.clear();
    misses_[miss] = {shard_.clock().monotonic_us() + kRememberUs, is_current};
    then(is_current);
  });
}

std::optional<bool> FreshMetadata::outcome_of(std::uint64_t miss) const {
  const auto at = misses_.find(miss);
  if (at == misses_.end() || at->second.first < shard_.clock().monotonic_us()) return std::nullopt;
  return at->second.second;
}

}  // namespace kontiki::broker
