// PeerChanges: the queue of "node up" and "node down" events, and of the replicas that have yet to get them.
// Delivering one event to 100,000 replicas at once would block the shard until the other nodes give it up.
//
// Changes are numbered from 0. Each replica keeps the number of its next change, and gets all changes in order,
// however late. Owned by PeerLinks.
#pragma once

#include "base/check.h"
#include "base/queue.h"
#include "model/ids.h"

#include <cstdint>

namespace kontiki::multiraft {

struct PeerChange {
  NodeId slot;
  NodeId broker = kNoNode;
  bool up = false;
};

class PeerChanges {
 public:
  std::uint32_t end() const { return first_ + static_cast<std::uint32_t>(changes_.size()); }
  PeerChange at(std::uint32_t number) const {
    CHECK(number >= first_, "a change is kept until every replica has got it");
    return changes_[number - first_].change;
  }

  void wait(LogId id) {
    waiting_.push_back(id);
    ++came_;
  }
  // Requires that all replicas wait.
  void add(const PeerChange& change) {
    if (waiting_.empty()) {
      ++first_;  // the shard has no replicas
    } else {
      changes_.push_back({change, came_});
    }
  }

  bool all_delivered() const { return waiting_.empty(); }
  LogId next() const { return waiting_.front(); }
  // The next replica has got all changes, or is gone.
  void next_is_done() {
    waiting_.pop_front();
    const std::uint64_t done = came_ - waiting_.size();
    for (; !changes_.empty() && changes_.front().until <= done; ++first_) changes_.pop_front();
  }

 private:
  struct Kept {
    PeerChange change;
    std::uint64_t until = 0;  // it is dropped when so many replicas are done
  };
  Queue<Kept> changes_;
  Queue<LogId> waiting_;
  std::uint32_t first_ = 0;  // number of the first of changes_
  std::uint64_t came_ = 0;   // calls of wait() since the start
};

}  // namespace kontiki::multiraft
