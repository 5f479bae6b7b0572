// Scheduler: makes the jobs of the schedules whose partitions this shard leads. Owned by Queues, used on its shard. All
// calls may come while a log applies, unless they say otherwise. See docs/design/jobs.md.
#pragma once

#include "broker/queue/schedules/planned_times.h"
#include "broker/shard/deadlines.h"
#include "model/ids.h"

#include <cstdint>
#include <map>
#include <memory>
#include <optional>

namespace kontiki::broker {

class Agenda;
class PartitionHost;
class ShardContext;

class Scheduler {
 public:
  explicit Scheduler(ShardContext& shard);
  ~Scheduler();

  // The partition has begun to serve, or the metadata was replaced.
  void load(PartitionHost& host);
  void lead_ended(LogId partition);
  void schedule_changed(LogId partition, Index schedule);
  // Lets the partition forget deleted schedules. Not while its log applies.
  void upkeep(PartitionHost& host);

  PlannedTimes& times() { return times_; }

 private:
  Agenda& agenda_of(PartitionHost& host);
  void watch_clock();

  ShardContext& shard_;
  PlannedTimes times_;
  std::map<LogId, std::shared_ptr<Agenda>> agendas_;  // bounded by the partitions that the shard leads
  Deadlines::Id watch_ = Deadlines::Id::kNone;
  // The last watch found the due time this far ahead of the steady clock.
  std::optional<std::int64_t> offset_ms_;
};

}  // namespace kontiki::broker
