// UploadBacklog: a leader's estimate of the size and the age of the records that no object has yet. A value.
#pragma once

#include "model/ids.h"

#include <algorithm>
#include <cstdint>
#include <deque>

namespace kontiki::broker {

class UploadBacklog {
 public:
  // Records from `first` on have been committed now.
  void add(Offset first, std::uint64_t bytes, std::int64_t now_us) {
    bytes_ += bytes;
    if (marks_.empty() || now_us - marks_.back().since_us >= std::max(kStepUs, waited_us(now_us) / kSteps))
      marks_.push_back({first, now_us});
  }
  // The records below `next` need no upload any more. The log ends at `end`.
  void pass(Offset next, Offset end) {
    while (marks_.size() > 1 && marks_[1].first <= next) marks_.pop_front();
    if (next >= end) *this = {};
  }
  void set_bytes(std::uint64_t bytes) { bytes_ = bytes; }

  std::uint64_t bytes() const { return bytes_; }
  std::int64_t waited_us(std::int64_t now_us) const {
    return marks_.empty() ? 0 : now_us - marks_.front().since_us;
  }

 private:
  static constexpr std::int64_t kStepUs = 1'000'000;
  static constexpr std::int64_t kSteps = 32;
  struct Mark {
    Offset first;
    std::int64_t since_us = 0;
  };

  // Their distance grows with the wait, so a year takes about five hundred.
  std::deque<Mark> marks_;
  std::uint64_t bytes_ = 0;
};

}  // namespace kontiki::broker
