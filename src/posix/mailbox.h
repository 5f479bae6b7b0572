// Mailbox: the tasks that other threads post to a shard's loop, and the bell that wakes it.
//
// Asio's own queue holds its lock while it wakes the loop. On a busy processor the loop then runs at once, in
// place of the thread that woke it, finds the lock taken and goes to sleep again: three switches of threads
// for one. Here the lock is free before the bell rings.
//
// Part of an AsioExecutor. put() from any thread, open() on the loop, empty() when it has ended.
#pragma once

#include "env/executor.h"
#include "posix/loop_context.h"

#include <mutex>
#include <vector>

namespace kontiki::posix {

class Mailbox final : private Watcher {
 public:
  explicit Mailbox(LoopContext& context);
  void put(env::Task task);
  // Hands to the loop what is there and what comes, each thread's tasks in its order.
  void open();
  // Takes out what was not handed over.
  std::vector<env::Task> empty();

 private:
  void ready(std::uint32_t events) override;
  void hand_over();

  LoopContext& context_;
  const Descriptor bell_;  // an eventfd
  std::mutex mutex_;
  std::vector<env::Task> tasks_;  // guarded by mutex_
  bool has_rung_ = false;         // guarded by mutex_; the loop will look
};

}  // namespace kontiki::posix
