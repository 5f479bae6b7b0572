// State that the threads of the HTTP port share, so that their bounds hold for the whole broker. Shards never use it.
#pragma once

#include <atomic>
#include <cstddef>
#include <mutex>

namespace kontiki {

using CommonCount = std::atomic<std::size_t>;

template <class T>
class Guarded {
 public:
  auto use(const auto& work) {
    const std::lock_guard held(lock_);
    return work(value_);
  }

 private:
  std::mutex lock_;
  T value_;
};

}  // namespace kontiki
