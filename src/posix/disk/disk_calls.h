// DiskCalls: the file operations that are under way off the shards. It tells one that hangs from one that waits for a busy
// disk (docs/design/health.md). Shared by PosixDisk and its calls; any thread may use it.
#pragma once

#include "env/clock.h"

#include <cstdint>
#include <list>
#include <memory>
#include <mutex>
#include <utility>

namespace kontiki::posix {

class DiskCalls {
  struct Entry {
    std::int64_t moved_us = 0;  // its beginning, or its last step
    std::int64_t grace_us = 0;
    std::int64_t waited_us = 0;  // the last step of an older call
  };

 public:
  // A step that takes so long, and ends, shows a busy disk.
  static constexpr std::int64_t kSlowStepUs = 1'000'000;
  static constexpr std::uint64_t kSlowestBytesPerSecond = 1U << 20;

  explicit DiskCalls(std::shared_ptr<const env::Clock> clock) : clock_(std::move(clock)) {}
  std::int64_t stuck_us() const;

  // One operation, for as long as this object lives.
  class Call {
   public:
    // `unseen_bytes`: it writes so much without a step in between, as a sync of the page cache does.
    explicit Call(std::shared_ptr<DiskCalls> calls, std::uint64_t unseen_bytes = 0);
    ~Call();
    Call(const Call&) = delete;
    Call& operator=(const Call&) = delete;
    void step();

   private:
    const std::shared_ptr<DiskCalls> calls_;
    std::list<Entry>::iterator at_;
  };

  // A Call that runs on this thread. Each step_here() is one of its steps.
  class CallHere {
   public:
    explicit CallHere(std::shared_ptr<DiskCalls> calls, std::uint64_t unseen_bytes = 0);
    ~CallHere();
    CallHere(const CallHere&) = delete;
    CallHere& operator=(const CallHere&) = delete;

   private:
    Call call_;
  };
  static void step_here();

 private:
  const std::shared_ptr<const env::Clock> clock_;
  mutable std::mutex mutex_;
  std::list<Entry>
      entries_;  // oldest first; guarded by mutex_; bounded by the threads and the submitted writes
};

}  // namespace kontiki::posix
