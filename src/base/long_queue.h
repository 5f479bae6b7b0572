// LongQueue: a Queue in blocks, for millions of elements. It grows without a copy and without one large piece of
// new memory, for which the shard would wait. A short one takes little more memory than a Queue. References are good
// until the next change.
#pragma once

#include "base/queue.h"

#include <cstddef>
#include <utility>

namespace kontiki {

template <typename T, std::size_t kBlockSize = 512>
class LongQueue {
 public:
  bool empty() const { return blocks_.empty(); }
  std::size_t size() const {
    if (blocks_.size() < 2) return empty() ? 0 : blocks_.front().size();
    return blocks_.front().size() + (blocks_.size() - 2) * kBlockSize + blocks_.back().size();
  }
  const T& front() const { return blocks_.front().front(); }
  const T& back() const { return blocks_.back().back(); }
  T& operator[](std::size_t i) {
    if (i < blocks_.front().size()) return blocks_.front()[i];
    i -= blocks_.front().size();
    return blocks_[1 + i / kBlockSize][i % kBlockSize];
  }

  void push_back(T item) {
    if (empty() || blocks_.back().size() == kBlockSize) {
      blocks_.push_back({});
      if (blocks_.size() > 1) blocks_.back().reserve(kBlockSize);
    }
    blocks_.back().push_back(std::move(item));
  }
  void pop_front() {
    blocks_.front().pop_front();
    if (blocks_.front().empty()) blocks_.pop_front();
  }
  void pop_back() {
    blocks_.back().pop_back();
    if (blocks_.back().empty()) blocks_.pop_back();
  }

 private:
  // Invariant: no block is empty, and all but the first and the last have kBlockSize elements.
  Queue<Queue<T>> blocks_;
};

}  // namespace kontiki
