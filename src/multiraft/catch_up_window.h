// CatchUpWindow: bounds the committed entries that all replicas of a shard have under way to one node. Raft's own window
// is for each replica, so a node that returns would get hundreds of megabytes at once, and producers would wait behind
// them. Replicas that find the window full take turns. Owned by the Sender.
#pragma once

#include "model/ids.h"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <unordered_set>

namespace kontiki::multiraft {

class CatchUpWindow {
 public:
  // A message leaves the window after this time in any case, since its answer may never come.
  static constexpr std::int64_t kSentUsMax = 100'000;

  struct Now {
    std::int64_t us = 0;
    std::uint64_t proposed_bytes = 0;  // on this shard, since its start
  };
  struct Sent {
    LogId log_id;
    Index last;
    std::size_t bytes = 0;
    Now at;
  };

  explicit CatchUpWindow(std::size_t bytes_max) : bytes_max_(bytes_max) {}

  // Returns false if the replica has to wait until next() names it.
  bool admit(LogId log_id, const Now& now);
  void add(const Sent& sent);
  void release(const Now& now, const std::function<bool(const Sent&)>& has_arrived);

  bool has_next(const Now& now) const { return !waiting_.empty() && has_room(now); }
  // The replica that has waited longest. It is admitted once. Requires: has_next().
  LogId next();
  bool is_idle() const { return sent_.empty() && waiting_.empty(); }

 private:
  bool has_room(const Now& now) const;

  const std::size_t bytes_max_;
  std::deque<Sent> sent_;                 // bounded by raft's windows
  std::size_t bytes_ = 0;                 // of sent_
  std::deque<LogId> waiting_;             // has each replica once at most
  std::unordered_set<LogId> is_waiting_;  // Invariant: the elements of waiting_
  std::optional<LogId> admitted_;
};

}  // namespace kontiki::multiraft
