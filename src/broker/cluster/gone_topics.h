// GoneTopics: tells a topic id that no topic has from one that this shard's metadata does not know yet. Some clients
// give a topic up for good after UNKNOWN_TOPIC_ID, so a broker that is merely behind must not answer that.
// A part of the shard.
#pragma once

#include "env/executor.h"
#include "model/ids.h"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <unordered_set>
#include <vector>

namespace kontiki::broker {

class ShardContext;

class GoneTopics {
 public:
  static constexpr std::size_t kIdsMax =
      16'384;  // the oldest is forgotten, and checked again when it is named
  static constexpr std::size_t kWaitersMax = 4096;  // further ones do not wait
  static constexpr std::int64_t kCheckUsMax = 1'000'000;
  static constexpr std::int64_t kPauseUs =
      200'000;  // between two checks, since each writes to the metadata log

  explicit GoneTopics(ShardContext& shard) : shard_(shard) {}

  // No topic has this id, nor will one ever have it.
  bool has(const TopicId& id) const { return id.is_zero() || gone_.contains(id); }
  void add(const TopicId& id);
  // Brings the shard's metadata up to date and adds those of `ids` that it still lacks. `done` runs after that, or
  // when the metadata has no majority; at once if has() holds for all of them.
  void check(std::vector<TopicId> ids, env::Task done);

 private:
  struct Waiter {
    std::vector<TopicId> ids;
    env::Task done;
  };
  void begin_check();
  void end_check(std::vector<Waiter> waiters, bool is_current);

  ShardContext& shard_;
  std::unordered_set<TopicId> gone_;
  std::deque<TopicId> order_;    // of gone_, oldest first
  std::vector<Waiter> waiters_;  // for the next check: the running one may be older than their topics
  bool is_busy_ = false;         // with a check, or the pause after it
};

}  // namespace kontiki::broker
