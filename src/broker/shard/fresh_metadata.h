// FreshMetadata: brings the shard's metadata up to date before the shard says that a schema does not exist. A broker that was
// paused has an old copy, and clients do not repeat a request after such an answer. A part of the shard.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <utility>
#include <vector>

namespace kontiki::broker {

class ShardContext;

class FreshMetadata {
 public:
  using Done = std::move_only_function<void(bool is_current)>;

  explicit FreshMetadata(ShardContext& shard) : shard_(shard) {}

  // `done` learns whether the copy has all changes from before this call. It does not run once the shard has stopped.
  void catch_up(Done done);
  // The same, and outcome_of() has the result for a second. `miss` is a digest of the ids that were not found.
  void catch_up_for(std::uint64_t miss, Done done);
  std::optional<bool> outcome_of(std::uint64_t miss) const;

 private:
  static constexpr std::size_t kWaitersMax = 4096;            // further ones fail at once
  static constexpr std::size_t kMissesMax = 4 * kWaitersMax;  // then all are forgotten
  static constexpr std::int64_t kTimeoutUs = 3'000'000;
  static constexpr std::int64_t kPauseUs =
      20'000;  // between two rounds, since each writes to the metadata log
  static constexpr std::int64_t kRememberUs = 1'000'000;

  void begin_round();

  ShardContext& shard_;
  std::vector<Done> waiters_;  // for the next round: the running one may be older than their schemas
  bool is_busy_ = false;       // with a round, or the pause after it
  std::map<std::uint64_t, std::pair<std::int64_t, bool>> misses_;  // the end of each memory, and the outcome
};

}  // namespace kontiki::broker
