// OffsetSet: a set of offsets, kept as runs. A value.
#pragma once

#include "model/ids.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>

namespace kontiki::share {

class OffsetSet {
 public:
  struct Run {
    Offset first;
    Offset last;
    friend bool operator==(const Run&, const Run&) = default;
  };

  void insert(Offset first, Offset last);
  void erase(Offset first, Offset last);
  // The first run that has an offset from `from` on, without the offsets below it.
  std::optional<Run> next(Offset from) const;
  std::optional<Run> run_of(Offset offset) const;
  const std::map<Offset, Offset>& runs() const { return runs_; }
  std::int64_t count() const { return count_; }  // of offsets
  bool empty() const { return runs_.empty(); }
  friend bool operator==(const OffsetSet&, const OffsetSet&) = default;

 private:
  std::map<Offset, Offset> runs_;  // The first and the last offset. Invariant: no two touch.
  std::int64_t count_ = 0;
};

}  // namespace kontiki::share
