// Followers: decides the followers of each batch that has no unfinished member. It releases them, makes dead letters of
// them, or cancels them. See docs/design/jobs.md.
//
// A part of the ShareHost.
#pragma once

#include "broker/queue/sharing/job_admin.h"
#include "broker/queue/sharing/share_part.h"
#include "share/offset_set.h"

#include <cstdint>
#include <vector>

namespace kontiki::broker {

class Followers : SharePart {
 public:
  Followers(const SharePart& base, JobJournal& journal, Locks& locks, GroupStarts& starts,
            IndexUpkeep& index_upkeep, JobAdmin& job_admin);

  // The log or the topic's settings have changed.
  void changed();
  // The leader has proposed these records.
  void appended(const Slice& batch);

 private:
  struct Step {
    share::Change released;
    share::Change dead;
    share::Change cancelled;
    std::vector<Offset> parked = {};
    // The step looks at so many more jobs.
    std::int64_t left = 0;
    // So many more jobs may end, since each may cost the window two ranges.
    std::int64_t room = 0;
    // The search for unfinished earlier steps has visited so many runs.
    std::int64_t searched = 0;
    bool must_look_again = false;
  };

  bool has_work() const;
  void decide();
  void add_batch(partition::JobBatchNumber batch, const share::Settings& rules, Step& step) const;
  void add_job(Offset job, partition::Fate fate, const share::Settings& rules, Step& step) const;
  void propose(Step step);
  ShareCommitted until_committed(const share::Change& change);

  JobJournal& journal_;
  Locks& locks_;
  GroupStarts& starts_;
  IndexUpkeep& index_upkeep_;
  JobAdmin& job_admin_;
  // The decisions on these jobs are proposed, and not applied yet. It has at most two steps.
  share::OffsetSet deciding_;
  // A redrive that may still go on has brought these jobs back. It has a run for each step of the redrive.
  share::OffsetSet redriven_;
  std::int64_t redrive_ends_us_ = 0;
  // The batches that wait for earlier steps are searched in each step. So a long search delays the next one.
  std::int64_t pause_ms_ = 0;
  bool awaits_rows_ = false;
  Timer timer_;
};

}  // namespace kontiki::broker
