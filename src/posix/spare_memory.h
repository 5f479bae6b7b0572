// SpareMemory: decides whether memory that the process has used and freed stays with it, and prepares new
// memory. By itself the allocator gives back memory that was unused for ten seconds, piece by piece, which
// takes its huge pages apart and halves the speed of a busy broker. New memory has to be cleared by the
// kernel, a huge page at once, while the shard waits. See docs/design/paths.md.
//
// While there is traffic all memory stays with the process. Beside a slow load a thread of its own keeps some
// cleared memory ready for each shard. After a quiet time the memory goes back.
//
// Owned by server/, used on one thread but for serve_this_thread(). Does nothing where the allocator is not
// jemalloc (sanitizers have theirs).
#pragma once

#include "posix/workers.h"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <vector>

namespace kontiki::posix {

class SpareMemory {
 public:
  static constexpr std::uint64_t kBusyBytes = 32u << 20;    // in a second: memory stays from now on
  static constexpr std::uint64_t kQuietBytes = 768u << 10;  // less, in each of so many seconds: it goes back
  static constexpr int kQuietSeconds = 300;
  static constexpr int kSteadySeconds = 5;              // not less, in each of so many: it stays
  static constexpr std::size_t kReadyBytes = 8u << 20;  // that a shard finds: seconds of a slow writer

  SpareMemory();

  // Called by each shard: what its thread allocates is to be ready beforehand.
  void serve_this_thread();

  // A second has passed; all connections together have received and sent so many bytes until now.
  void second_passed(std::uint64_t transferred_bytes);
  bool stays() const { return stays_; }

 private:
  void decide(bool stays);
  void make_ready();

  std::uint64_t transferred_bytes_ = 0;
  int quiet_seconds_ = 0;   // in a row
  int steady_seconds_ = 0;  // likewise
  bool stays_ = false;

  std::mutex mutex_;
  std::vector<unsigned> arenas_;  // the allocator's, of the threads that are served; guarded by mutex_
  std::atomic<bool> is_making_ready_ = false;
  Workers workers_{1, "memory"};
};

}  // namespace kontiki::posix
