// Agenda: the schedules of one partition that this broker leads, by the time at which each needs a look. It keeps nothing
// else: each look reads the schedule in the metadata, and its progress in the partition. Owned by the Scheduler until the
// lead ends; its callbacks hold weak pointers. All calls may come while the log applies.
#pragma once

#include "base/slice.h"
#include "broker/shard/timer.h"
#include "kafka/error.h"
#include "metadata/schedules.h"
#include "model/ids.h"
#include "model/record_batch.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

namespace kontiki::broker {

class LastJobs;
class PartitionHost;
class PlannedTimes;
class ShardContext;

// A batch with one job.
Slice job_of_schedule(const metadata::Schedule& schedule, std::int64_t now_ms, std::int64_t planned_ms,
                      const ProducerStamp& stamp);

class Agenda : public std::enable_shared_from_this<Agenda> {
 public:
  Agenda(ShardContext& shard, PlannedTimes& planner, PartitionHost& host);
  ~Agenda();
  Agenda(const Agenda&) = delete;
  Agenda& operator=(const Agenda&) = delete;

  // The schedule is new or has changed.
  void look_at(Index schedule);
  // The next step comes no later than the first look is due, if the clock goes on from `now_ms`.
  void set_timer(std::int64_t now_ms);
  // No earlier time waits for a job that is not proposed yet.
  std::int64_t first_ms() const;

 private:
  void wake(std::int64_t delay_ms = 0);
  void step();
  void look(Index id, std::int64_t now_ms, bool knows_last_job = false);
  void read_last_jobs();
  void last_jobs_read(kafka::ErrorCode error);
  void skip(Index schedule, std::int64_t planned_ms);
  void begin_work(Index schedule);
  void end_work(Index schedule, std::int64_t next_look_ms);
  void make_job(const metadata::Schedule& schedule, std::int64_t planned_ms, bool skips_times);
  void answered(Index schedule, std::int64_t planned_ms, bool skips_times, kafka::ErrorCode error);
  void plan(Index schedule, std::int64_t at_ms);
  void unplan(Index schedule);
  void complain(std::string_view why);

  ShardContext& shard_;
  PlannedTimes& planner_;
  PartitionHost& host_;

  // Both have the same pairs, and are bounded by metadata::kSchedulesMax.
  std::set<std::pair<std::int64_t, Index>> by_time_;
  std::map<Index, std::int64_t> times_;
  std::set<Index> proposed_;  // they await a commit, or last_jobs_. Invariant: none of them is in times_.
  std::shared_ptr<LastJobs> last_jobs_;
  // Parts of proposed_: the running read of last_jobs_ serves the first, and the next read the second.
  std::vector<Index> reading_;
  std::vector<Index> to_read_;
  Timer timer_;
  // On the steady clock.
  std::int64_t rests_until_ms_ = 0;  // after a refusal
  std::int64_t quiet_until_ms_ = 0;  // for the log
};

}  // namespace kontiki::broker
