// MessageRuns: the offsets of a range that lie in no gap, as runs. A restore or a recovery leaves a gap of a billion
// offsets, so a loop over single offsets goes through these runs. A value.
#pragma once

#include "model/ids.h"
#include "model/offset_gaps.h"

#include <algorithm>
#include <cstdint>
#include <ranges>
#include <vector>

namespace kontiki {

class MessageRuns {
 public:
  // A run has the offsets [from, to), and is not empty.
  struct Run {
    Offset from;
    Offset to;
    friend bool operator==(const Run&, const Run&) = default;
  };

  MessageRuns(const OffsetGaps& gaps, Offset from, Offset to) : from_(from) {
    for (const OffsetGap& gap : gaps.all()) {
      if (const Offset end = std::min(gap.from, to); from < end) runs_.push_back({from, end});
      from = std::max(from, gap.to);
    }
    if (from < to) runs_.push_back({from, to});
  }

  // The runs rise.
  auto begin() const { return runs_.begin(); }
  auto end() const { return runs_.end(); }

  // The offset of the first of the last `count` messages. With fewer messages, it is the start of the range.
  Offset start_of_last(std::int64_t count) const {
    for (const Run& run : runs_ | std::views::reverse) {
      if (count <= run.to - run.from) return run.to - count;
      count -= run.to - run.from;
    }
    return from_;
  }

 private:
  Offset from_;
  std::vector<Run> runs_;
};

}  // namespace kontiki
