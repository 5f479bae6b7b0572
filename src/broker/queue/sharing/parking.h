// Parking: reads pages for each group's pager, and proposes the pager's changes. See docs/design/queues.md.
// It sets the timer `tend` if it has more to do, and `wake_up` if it waits for the disk.
//
// A part of the ShareHost.
#pragma once

#include "base/rate_limit.h"
#include "broker/queue/job_indexes.h"
#include "broker/queue/sharing/share_part.h"
#include "broker/shard/waiters.h"

#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <vector>

namespace kontiki::broker {

class Parking : SharePart {
 public:
  Parking(const SharePart& base, JobIndexes& indexes, Timer& tend, WakeUp& wake_up);

  void close();  // the waiting tasks fail

  // Each does a bounded step.
  void unpark(const share::Pager::Turn& turn);
  void park(const share::Pager::Turn& turn);
  std::shared_ptr<void> pause_parking();  // no job is parked while the result lives
  // Waits until the page is committed, or the ShareLog has dropped it. See Waiters.
  void await_commit(Index page, std::int64_t deadline_us, env::Task task);
  void log_changed();  // the ShareLog has applied an entry, or has a new state

  // Defers the task once none of the jobs is parked. It fails if that takes too long.
  void await_rows(std::string group, std::vector<Offset> jobs, ShareLog::Deferred task);
  std::set<Offset> awaited_rows(const std::string& group) const;
  void run_awaiting_rows();

 private:
  struct AwaitingRows {
    std::string group;
    std::vector<Offset> jobs;
    std::int64_t until_ms = 0;
    ShareLog::Deferred task;
  };

  void replace_lost_page(const std::string& group, Index page);

  JobIndexes& indexes_;
  Timer& tend_;
  WakeUp& wake_up_;
  std::vector<AwaitingRows> awaiting_rows_;  // bounded by the requests under way
  Waiters awaiting_commit_;
  std::weak_ptr<void> parking_pause_;
  bool replaces_page_ = false;  // replace_lost_page() reads the other pages
  RateLimit warnings_{60'000'000};
};

}  // namespace kontiki::broker
