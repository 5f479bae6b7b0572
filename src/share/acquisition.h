// Acquisition: which records a member of a share group gets. It goes through the window and the log side by
// side: the window says where records are to be had, and whoever reads the log says what stands there. It
// changes nothing; what it has chosen is a change to be proposed. Short-lived: neither may change meanwhile.
//
//   Acquisition acquisition(groups, group, lock, settings, records_max, log_start);
//   while (const auto at = acquisition.next(end)) {
//     read the entry that holds *at;
//     no record in it:  acquisition.pass(its last offset)
//     otherwise:        if (acquisition.take(its last offset)) its bytes belong into the answer
//   }
//
// A record that was delivered often comes with fewer and fewer others, the last time alone, and never with records
// that were not. With an index, a member gets only jobs that the index calls ready, and old and fresh ones take turns.
#pragma once

#include "model/ids.h"
#include "model/job_limits.h"
#include "model/priority.h"
#include "share/groups.h"
#include "share/offset_set.h"
#include "share/settings.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::share {

class JobIndex;

struct Choice {
  const JobIndex* index = nullptr;  // none: every available record may go
  Offset end = kOffsetMax;          // of the records that can be handed out
  bool several_of_a_key = false;    // a key gives all the jobs that it can before the next key gives one
  bool isolates_suspects = true;    // records that were delivered often
  std::optional<Priority> priority = {};  // only the jobs of this priority go, and none from `end` on
  // So many jobs may follow the first `records_max`. They will wait in the worker, so each must be in its first try.
  std::int64_t prefetch = 0;
};

// Whether the jobs of a queue may wait in a worker. A crash costs each of them a try, and they hold their place in a limit
// while they do not run. `tries` is negative if they are unlimited.
bool allows_prefetch(std::int32_t tries, const JobLimits& limits);
inline constexpr std::int32_t kPrefetchTriesMin =
    3;  // A lost first try then leaves one that is not the last.

class Acquisition {
 public:
  // The group has a window. `log_start`: records below it are gone.
  Acquisition(const Groups& groups, const std::string& group, Lock lock, const Settings& settings,
              std::int64_t records_max, Offset log_start, const Choice& choice = {});

  // Where the next record may be had; none if there is nothing below `end`, or the member has enough.
  std::optional<Offset> next(Offset end) const;
  // Records stand from next() to `last`. False if none of them is for this member.
  bool take(Offset last);
  // No record stands from next() to `last`: nobody has to wait for one.
  // The value is how many offsets it finishes.
  std::int64_t pass(Offset last);
  // How many of all those were delivered before.
  std::int64_t passed_old() const { return passed_old_; }

  // Whether a further job may go beyond the slots. If so, the caller names each job whose own tries are too few for that.
  bool may_prefetch() const { return left_ > slots_; }
  void end_prefetch_at(Offset job) { prefetch_end_ = std::min(prefetch_end_, job); }

  const std::vector<Part>& acquired() const { return acquired_; }  // rising
  // In a fair group: the first jobs of keys whose turn it was, and that are not among those.
  std::vector<Offset> passed_over() const;
  // There would be more, but the group has no room for further ranges (Groups::room_of).
  bool is_out_of_room() const { return out_of_room_; }
  // It has met a job that may not wait, or one that must run without others. No prefetched job may follow.
  bool ends_prefetch() const { return ends_prefetch_; }
  Change change() &&;  // is_empty(): nothing to propose

 private:
  std::optional<OffsetSet::Run> next_run() const;  // of records that may go
  const OffsetSet& fresh() const;                  // of the index, or of the chosen priority
  const OffsetSet& again() const;
  void take_turns();
  void choose_keys();
  void choose_fairly();
  void unblock_follower(Offset job);
  std::optional<OffsetSet::Run> next_ready(Offset from) const;  // by the index
  bool take_new(Offset first, Offset last);
  bool take_again(Offset first, Offset last);
  void end_prefetch();
  bool is_last_delivery(std::int16_t deliveries_so_far) const;
  void acquire(Offset first, std::int64_t count, std::int16_t deliveries);

  const Window& window_;
  const Settings settings_;
  const std::int64_t records_max_;
  Choice choice_;
  Change change_;
  std::vector<Part> acquired_;
  Offset from_;             // everything below has been decided
  Offset again_from_{0};    // with an index: jobs below it are not delivered again in this turn
  std::int64_t left_ = 0;   // records that the member may still get
  std::int64_t slots_ = 0;  // those of them that need not be in their first try
  std::int64_t room_ = 0;   // ranges that may still be added
  std::int64_t passed_old_ = 0;
  Offset prefetch_end_ = kOffsetMax;  // Jobs from here on go only to slots.
  mutable bool out_of_room_ = false;
  bool ends_prefetch_ = false;

  // For Choice::several_of_a_key, and for an index with key queues.
  OffsetSet chosen_;     // the jobs that fill the answer key by key; empty: any job may go
  OffsetSet unblocked_;  // chosen jobs that are the first of their key, and the followers of acquired jobs
  std::vector<Offset> firsts_;                // as in Turns
  std::map<KeyHash, std::int64_t> key_room_;  // after the jobs that are acquired
  bool has_followers_ = false;
};

// What an index has found to need no delivery: records that are gone, offsets without a job, and expired jobs.
// Offsets without a job are finished only below `passable_end`. A further call may give more.
struct Leftovers {
  std::vector<Part> parts = {};
  std::int64_t expired = 0;  // jobs
};
Leftovers leftovers(const Groups& groups, const std::string& group, const JobIndex& index,
                    const Settings& settings, Offset log_start, Offset passable_end);

}  // namespace kontiki::share
