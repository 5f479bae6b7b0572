// BatchScheduling: while very many requests come, a thread of this process that wakes up waits for a free core, and does
// not take one from a running thread (SCHED_BATCH). More requests then share a turn and a flush. It changes nothing
// while a core is free. See docs/design/paths.md. Owned by server/, used on one thread.
#pragma once

#include <cstdint>

namespace kontiki::posix {

class BatchScheduling {
 public:
  static constexpr std::int64_t kLookUs = 200'000;
  static constexpr std::uint64_t kManyReceives = 2000;  // between two looks
  static constexpr int kCalmLooks = 5;                  // in a row with fewer, until the usual policy returns

  // Does nothing from now on if the operator has chosen a policy for the process, or if a filter forbids the call.
  BatchScheduling();

  // Called every kLookUs. `receives`: how often all connections together have received bytes until now.
  void look(std::uint64_t receives);

 private:
  const bool is_allowed_;
  std::uint64_t receives_ = 0;
  int looks_left_ = 0;  // of the policy
};

}  // namespace kontiki::posix
