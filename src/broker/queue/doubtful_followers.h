// DoubtfulFollowers: tells which followers a page of unfinished jobs has to show as untouched. The pages of a backup or a
// mirror are read at different times. So a released follower could come to stand beside a member that has to run again.
// It lives for one page, on the partition's shard. See docs/design/jobs.md.
#pragma once

#include "partition/partition.h"

#include <set>
#include <string>

namespace kontiki::broker {

class DoubtfulFollowers {
 public:
  // The listing has begun at `first`, and this page begins at `from`.
  DoubtfulFollowers(const partition::Partition& state, const std::string& group, Offset first, Offset from);

  // Cuts a run of jobs where a follower begins or ends. It returns true if what remains are doubtful followers.
  bool limit(Offset first, Offset& last) const;

 private:
  bool is_doubtful(const partition::JobRun& followers) const;

  // It is null for any group but the queue's own.
  const partition::JobBatches* batches_;
  const Offset first_;
  const Offset from_;
  // These have a member whose result or dead letter is on its way, which a page shows as unfinished.
  std::set<partition::JobBatchNumber> moving_;
};

}  // namespace kontiki::broker
