// Budget: memory that requests share. A request waits for room, and so its client is slowed down as a Kafka client is.
// It outlives its holds.
//
// Large holds get their room in the order of their arrival. Small ones pass them, and have an eighth of the budget on top.
// Holds that have memory and need more would wait for each other, so one of them at a time may overdraw the budget.
#pragma once

#include "base/across_threads.h"
#include "coro/loop.h"

#include <cstddef>
#include <list>

namespace kontiki::coro {

class Budget {
 public:
  // Gives its bytes back when it is destroyed.
  class Hold {
   public:
    explicit Hold(Budget& budget) : budget_(budget) {}
    ~Hold() { resize(0); }
    Hold(const Hold&) = delete;
    Hold& operator=(const Hold&) = delete;

    std::size_t bytes() const { return bytes_; }
    // Never waits, and may overdraw the budget.
    void resize(std::size_t bytes);
    // Waits for room, and fails after ten seconds. Requires: `bytes` is within the budget.
    Task<> grow_to(std::size_t bytes);

   private:
    bool may_grow_to(std::size_t bytes) const;

    Budget& budget_;
    std::size_t bytes_ = 0;
  };

  // Budgets of several threads may count their bytes together in `shared`. Each keeps its own line and its own overdraft.
  Budget(const Loop& loop, std::size_t bytes_max, CommonCount* shared = nullptr)
      : loop_(loop), bytes_max_(bytes_max), shared_(shared), freed_(loop) {}

  std::size_t bytes_max() const { return bytes_max_; }
  std::size_t held_bytes() const { return shared_ == nullptr ? held_bytes_ : shared_->load(); }
  bool is_overdrawn() const { return held_bytes() > bytes_max_; }
  // For work whose size shows only when it is done: it begins after this, and is counted before its next wait. So the
  // budget is overdrawn by one such work at most.
  Task<> wait_while_overdrawn(std::int64_t patience_us = 10 * kSecondUs);

 private:
  Task<> wait_for_room(std::int64_t deadline_us);

  const Loop& loop_;
  const std::size_t bytes_max_;
  CommonCount* const shared_;
  std::size_t held_bytes_ = 0;
  std::list<const Hold*> line_;  // large holds that wait for their first bytes
  const Hold* overdrawer_ = nullptr;
  Signal freed_;
};

}  // namespace kontiki::coro
