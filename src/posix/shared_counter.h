// SharedCounter: a counter of all threads together. Each thread adds to a cache line of its own.
#pragma once

#include "base/prefetch.h"

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>

namespace kontiki::posix {

class SharedCounter {
 public:
  void add(std::uint64_t amount) {
    static std::atomic<std::size_t> threads{0};
    thread_local const std::size_t thread = threads++;
    parts_[thread % parts_.size()].sum.fetch_add(amount, std::memory_order_relaxed);
  }
  std::uint64_t sum() const {
    std::uint64_t all = 0;
    for (const Part& part : parts_) all += part.sum.load(std::memory_order_relaxed);
    return all;
  }

 private:
  struct alignas(kCacheLineBytes) Part {
    std::atomic<std::uint64_t> sum{0};
  };
  std::array<Part, 64> parts_;
};

}  // namespace kontiki::posix
