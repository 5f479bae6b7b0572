// RecentEnds: when the jobs of a queue's partition have finished, for as long as the queue keeps them. Where it is not
// exact, it names a later time. Each replica's host has its own, and saves it with the snapshot. A value.
// Design: docs/design/storage.md.
#pragma once

#include "base/bytes_io.h"
#include "model/ids.h"
#include "partition/command.h"
#include "share/groups.h"
#include "share/offset_set.h"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <vector>

namespace kontiki::partition {

// All times are in ms since 1970.
class RecentEnds {
 public:
  static constexpr std::size_t kPeriodsMax = 16;  // beyond it, the oldest two become one
  static constexpr std::size_t kRunsMax = 4096;   // of a period; beyond it, its smallest gaps are closed

  // Comes before note(). `keep_ms` is negative if finished jobs stay for ever.
  void set_time(std::int64_t now_ms, std::int64_t keep_ms);
  // `groups` does not have the command yet. A command without a time of its own counts as made now.
  void note(const Command& command, const share::Groups& groups);
  void forget_before(std::int64_t ms);
  bool is_empty() const { return periods_.empty(); }

  // The jobs that have finished at `ms` or later. A view; without `ends` it has no jobs.
  struct Since {
    const RecentEnds* ends = nullptr;
    std::int64_t ms = 0;

    Offset next(Offset from) const;  // share::kOffsetMax: none
    // Both look at the offsets [from, to). A job may come more than once.
    void each_run(Offset from, Offset to, const std::function<void(Offset first, Offset end)>& visit) const;
    std::int64_t count(Offset from, Offset to) const;
  };

  void write(ByteWriter& out) const;
  bool read(ByteReader& in);  // false, and an unspecified value, on bytes that write() does not make

 private:
  struct Period {
    std::int64_t last_ms = 0;  // none of its jobs has finished later
    share::OffsetSet jobs = {};
  };
  void note_change(const share::Change& change, const share::Groups& groups);
  Period& period_of(std::int64_t ms);

  std::int64_t now_ms_ = 0;
  std::int64_t period_ms_ = 1;
  std::vector<Period> periods_;  // Invariant: last_ms never falls.
};

}  // namespace kontiki::partition
