#include "posix/spare_memory.h"

#include "posix/call_filter.h"

#include <fmt/format.h>

#include <algorithm>
#include <jemalloc/jemalloc.h>
#include <sched.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/types.h>
#include <unistd.h>
#include <utility>

// Builds with sanitizers have none of these.
#pragma weak mallctl
#pragma weak mallocx
#pragma weak dallocx

namespace kontiki::posix {
namespace {

constexpr ssize_t kGiveBackAfterMs = 10'000;
constexpr ssize_t kNever = -1;
constexpr std::size_t kPageBytesMin = 4096;  // arm64 also has pages of 16 and 64 KiB
constexpr std::size_t kLargeBlockBytes = 8u << 20;
constexpr int kHugePageBits = 21;
constexpr std::uint64_t kKeepPolicy = 0x08;        // SCHED_FLAG_KEEP_POLICY
constexpr std::uint64_t kLongSliceNs = 4'000'000;  // other threads have at most 3 ms

// struct sched_attr of sched_setattr(2), which Debian's headers do not have beside <sched.h>.
struct SchedulingAttributes {
  std::uint32_t size;
  std::uint32_t policy;
  std::uint64_t flags;
  std::int32_t nice;
  std::uint32_t priority;
  std::uint64_t runtime_ns;
  std::uint64_t deadline_ns;
  std::uint64_t period_ns;
};

// A thread that wakes up takes the core of one with a longer time slice (since Linux 6.12). The priority must stay: a
// page fault holds locks of the process, and on a busy machine the shards would wait for them for many seconds.
void give_way() {
  if (!survives(OptionalCall::kSetAttributes)) return;
  SchedulingAttributes attributes{};
  attributes.size = sizeof attributes;
  attributes.flags = kKeepPolicy;
  attributes.nice = ::getpriority(PRIO_PROCESS, 0);
  attributes.runtime_ns = kLongSliceNs;
  ::syscall(SYS_sched_setattr, 0, &attributes, 0);  // best effort
}

// The allocator keeps blocks of 8 MiB and more in an arena of their own. A few of them are all the memory of a small
// machine, and usual batches never reuse them.
void give_back_large_blocks_at_once() {
  unsigned arena = 0, automatic = 0;
  std::size_t size = sizeof arena;
  mallctl("thread.arena", &arena, &size, nullptr, 0);
  mallctl("opt.narenas", &automatic, &size, nullptr, 0);
  if (arena >= automatic) return;  // a thread with a hand-made arena gets all blocks from there
  void* block = mallocx(kLargeBlockBytes, 0);
  if (block == nullptr) return;
  ssize_t ms = 0;
  if (mallctl("arenas.lookup", &arena, &size, &block, sizeof block) == 0)
    mallctl(fmt::format("arena.{}.dirty_decay_ms", arena).c_str(), nullptr, nullptr, &ms, sizeof ms);
  dallocx(block, 0);
}

// By threads of the allocator's own, so that no shard waits for it. While nothing is given back they have
// nothing to do, but would be woken up with whatever is freed.
void give_back_after(ssize_t ms) {
  if (mallctl == nullptr) return;
  bool by_threads = ms != kNever;
  mallctl("background_thread", nullptr, nullptr, &by_threads, sizeof by_threads);
  unsigned arenas = 0;
  std::size_t size = sizeof arenas;
  mallctl("arenas.narenas", &arenas, &size, nullptr, 0);
  mallctl("arenas.dirty_decay_ms", nullptr, nullptr, &ms, sizeof ms);  // of arenas to come
  // An arena that no thread has used yet refuses, and is one of those to come.
  for (unsigned i = 0; i < arenas; ++i)
    mallctl(fmt::format("arena.{}.dirty_decay_ms", i).c_str(), nullptr, nullptr, &ms, sizeof ms);
  give_back_large_blocks_at_once();
}

std::size_t freed_bytes(unsigned arena) {
  std::size_t pages = 0, size = sizeof pages;
  mallctl(fmt::format("stats.arenas.{}.pdirty", arena).c_str(), &pages, &size, nullptr, 0);
  return pages * static_cast<std::size_t>(::sysconf(_SC_PAGESIZE));
}

// What is freed into an arena stays there, and its threads get of it before they get anything new.
void make_ready(unsigned arena) {
  if (freed_bytes(arena) >= SpareMemory::kReadyBytes) return;
  const int flags = MALLOCX_ARENA(arena) | MALLOCX_TCACHE_NONE;
  void* memory = mallocx(SpareMemory::kReadyBytes, flags | MALLOCX_LG_ALIGN(kHugePageBits));
  if (memory == nullptr) return;  // whoever needs it will say so
  auto* bytes = static_cast<volatile char*>(memory);
  for (std::size_t at = 0; at < SpareMemory::kReadyBytes; at += kPageBytesMin) bytes[at] = 0;
  dallocx(memory, flags);
}

}  // namespace

SpareMemory::SpareMemory() {
  decide(false);
}

void SpareMemory::serve_this_thread() {
  if (mallctl == nullptr) return;
  unsigned arena = 0;
  std::size_t size = sizeof arena;
  if (mallctl("thread.arena", &arena, &size, nullptr, 0) != 0) return;
  const std::lock_guard lock(mutex_);
  arenas_.push_back(arena);
}

void SpareMemory::second_passed(std::uint64_t transferred_bytes) {
  const std::uint64_t bytes = transferred_bytes - std::exchange(transferred_bytes_, transferred_bytes);
  quiet_seconds_ = bytes < kQuietBytes ? quiet_seconds_ + 1 : 0;
  steady_seconds_ = bytes < kQuietBytes ? 0 : std::min(steady_seconds_ + 1, kSteadySeconds);
  if (!stays_ && (bytes >= kBusyBytes || steady_seconds_ == kSteadySeconds)) decide(true);
  if (stays_ && quiet_seconds_ >= kQuietSeconds) decide(false);
  // At full speed there is no time for it, and a shard might wait for that thread where it waits for the
  // kernel.
  const bool is_slow = quiet_seconds_ == 0 && bytes < kBusyBytes;
  if (stays_ && is_slow && !is_making_ready_.exchange(true)) workers_.add([this] { make_ready(); });
}

void SpareMemory::make_ready() {
  give_way();
  std::vector<unsigned> arenas;
  {
    const std::lock_guard lock(mutex_);
    arenas = arenas_;
  }
  std::uint64_t epoch = 1;
  if (!arenas.empty()) mallctl("epoch", nullptr, nullptr, &epoch, sizeof epoch);  // counts anew
  for (const unsigned arena : arenas) posix::make_ready(arena);
  is_making_ready_ = false;
}

void SpareMemory::decide(bool stays) {
  stays_ = stays;
  give_back_after(stays ? kNever : kGiveBackAfterMs);
}

}  // namespace kontiki::posix
