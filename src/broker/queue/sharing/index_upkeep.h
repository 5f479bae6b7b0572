// IndexUpkeep: owns the indexes, and does their work for which no request asks. It reads ahead, wakes members when a job is
// due, parks jobs, and finishes the jobs that need no delivery, such as one whose ttl has ended.
//
// A part of the ShareHost.
#pragma once

#include "broker/queue/aged_jobs.h"
#include "broker/queue/sharing/locks.h"
#include "broker/queue/sharing/parking.h"
#include "broker/queue/sharing/share_part.h"
#include "broker/shard/waiters.h"

#include <cstdint>
#include <string>
#include <vector>

namespace kontiki::broker {

class IndexUpkeep : SharePart {
 public:
  IndexUpkeep(const SharePart& base, Locks& locks);

  JobIndexes& indexes() { return indexes_; }
  Parking& parking() { return parking_; }
  const AgedJobs& aged() const { return aged_; }

  void changed();  // the log or the topic's settings
  void tend_in(std::int64_t delay_ms) { timer_.within(delay_ms); }
  // The parts that finish jobs without a delivery. The caller proposes them. The group has an index.
  std::vector<share::Part> leftovers_of(const std::string& group, const metadata::GroupSettings& settings);
  // Empty unless the group has a window and an index, as it has in a queue.
  share::Backlog backlog(const std::string& group);
  // Whether the group's index and pages say what each job below `end` waits for. If not, they will soon.
  bool knows_jobs(const std::string& group, Offset end);
  // Waits until knows_jobs() holds. See Waiters.
  void await_jobs(std::string group, Offset end, std::int64_t deadline_us, env::Task task);
  // A mirror or a restore may still change the state of jobs.
  bool awaits_state(const metadata::GroupSettings& settings) const;

 private:
  bool has_read(const std::string& group, Offset end);
  void resume_indexes();
  void tend();
  bool tend(const std::string& group);  // true: a member that waits may get a job

  Locks& locks_;
  Waiters awaiting_jobs_;
  Timer timer_;
  WakeUp index_wake_up_{[this] { resume_indexes(); }};
  JobIndexes indexes_{shard_, host_, log_.leader(), log_.uncommitted(), index_wake_up_};
  Parking parking_{*this, indexes_, timer_, index_wake_up_};
  AgedJobs aged_{shard_, host_};
};

}  // namespace kontiki::broker
