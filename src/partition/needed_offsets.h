// NeededOffsets: the records of a partition that must stay whatever their age: jobs that are unfinished or have finished
// lately, records that have yet to be moved, and those of open transactions. A view of the applied state, valid until that changes.
#pragma once

#include "model/ids.h"
#include "partition/partition.h"
#include "partition/recent_ends.h"

#include <cstdint>
#include <functional>
#include <vector>

namespace kontiki::partition {

class NeededOffsets {
 public:
  struct Rules {
    bool keeps_unfinished = false;
    bool awaits_group = false;    // a group that has not begun yet needs every record
    bool moves_all_away = false;  // the topic has a delivery.topic
    RecentEnds::Since kept_ends = {};
  };
  NeededOffsets(const Partition& partition, const Rules& rules) : partition_(partition), rules_(rules) {}

  struct Count {
    std::int64_t sum = 0;   // a record counts once for each reason
    bool is_whole = false;  // one reason holds for all of them
  };
  // Both look at the offsets [from, to).
  Count count(Offset from, Offset to) const;
  std::vector<bool> marks(Offset from, Offset to) const;

 private:
  using Run = std::function<void(Offset first, Offset end)>;
  // The reasons beside windows and waiting records. The runs may reach beyond the offsets.
  void other_runs(Offset from, Offset to, const Run& run) const;

  const Partition& partition_;
  const Rules rules_;
};

}  // namespace kontiki::partition
