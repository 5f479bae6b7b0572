// Gaps: ranges of a partition in which compaction has left only batches without records. There may be thousands of
// those in a row, and a consumer asks for the same offset until it gets a record. So the next read begins behind
// the batches that the last one has passed. Part of the partition's ReadNotes, used on its shard.
#pragma once

#include "model/ids.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <map>

namespace kontiki::broker {

class Gaps {
 public:
  // The end of the gap that contains the offset, or the offset itself.
  Offset behind(Offset offset) const {
    const auto next = ends_.upper_bound(offset);
    return next == ends_.begin() ? offset : std::max(offset, std::prev(next)->second);
  }
  void add(Offset from, Offset to) {
    for (auto& [begin, end] : ends_)
      if (end == from) {
        end = to;
        return;
      }
    if (ends_.size() >= kGapsMax) ends_.clear();
    ends_.emplace(from, to);
  }
  void clear() { ends_.clear(); }
  bool is_empty() const { return ends_.empty(); }

 private:
  static constexpr std::size_t kGapsMax = 64;  // then all are forgotten
  std::map<Offset, Offset> ends_;              // by their first offsets
};

}  // namespace kontiki::broker
