#include "broker/queue/schedules/agenda.h"

#include "base/log.h"
#include "broker/queue/schedules/last_jobs.h"
#include "broker/queue/schedules/planned_times.h"
#include "broker/replicas/partition_host.h"
#include "broker/shard/cluster_clock.h"
#include "broker/shard/shard_context.h"
#include "model/record_headers.h"
#include "model/time_headers.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <string>
#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::size_t kAgendaLooksAtOnce = 128;
constexpr std::size_t kAgendaProposedMax = 1024;  // further jobs wait for a commit
constexpr std::int64_t kAgendaBusyRestMs = 20;
constexpr std::int64_t kAgendaRestMs = 1'000;
constexpr std::int64_t kAgendaLongRestMs = 60'000;
constexpr std::int64_t kSkipPatienceUs = 5'000'000;
constexpr std::int64_t kAgendaSleepMsMax = 86'400'000;

}  // namespace

Slice job_of_schedule(const metadata::Schedule& schedule, std::int64_t now_ms, std::int64_t planned_ms,
                      const ProducerStamp& stamp) {
  NewRecord job(now_ms, as_bytes(schedule.key_of_jobs()), as_bytes(schedule.value));
  if (!schedule.key.empty()) job.add({kScheduleNameHeader, as_bytes(schedule.name)});
  if (schedule.priority != Priority::kNormal)
    job.add({kPriorityHeader, as_bytes(priority_name(schedule.priority))});
  job.add({kScheduleTimeHeader, as_bytes(std::to_string(planned_ms))});
  return batch_from({&job, 1}, stamp);
}

Agenda::Agenda(ShardContext& shard, PlannedTimes& planner, PartitionHost& host)
    : shard_(shard),
      planner_(planner),
      host_(host),
      last_jobs_(std::make_shared<LastJobs>(shard, host)),
      timer_(shard.deadlines(), [this] { shared_from_this()->step(); }) {}

Agenda::~Agenda() {
  shard_.metrics().schedules.running -= times_.size() + proposed_.size();
}

void Agenda::look_at(Index schedule) {
  // The answer to its job leads to a look.
  if (proposed_.contains(schedule)) return;
  plan(schedule, 0);
  wake();
}

std::int64_t Agenda::first_ms() const {
  return by_time_.empty() ? std::numeric_limits<std::int64_t>::max() : by_time_.begin()->first;
}

void Agenda::plan(Index schedule, std::int64_t at_ms) {
  unplan(schedule);
  times_.emplace(schedule, at_ms);
  by_time_.emplace(at_ms, schedule);
  ++shard_.metrics().schedules.running;
}

void Agenda::unplan(Index schedule) {
  const auto at = times_.find(schedule);
  if (at == times_.end()) return;
  by_time_.erase({at->second, schedule});
  times_.erase(at);
  --shard_.metrics().schedules.running;
}

void Agenda::begin_work(Index schedule) {
  unplan(schedule);
  proposed_.insert(schedule);
  ++shard_.metrics().schedules.running;
}

void Agenda::end_work(Index schedule, std::int64_t next_look_ms) {
  shard_.metrics().schedules.running -= proposed_.erase(schedule);
  plan(schedule, next_look_ms);
}

void Agenda::wake(std::int64_t delay_ms) {
  timer_.within(std::max(delay_ms, rests_until_ms_ - shard_.clock().steady_ms()));
}

void Agenda::set_timer(std::int64_t now_ms) {
  if (!by_time_.empty()) wake(std::clamp<std::int64_t>(first_ms() - now_ms, 0, kAgendaSleepMsMax));
}

void Agenda::step() {
  if (shard_.is_stopped()) return;
  read_last_jobs();
  if (by_time_.empty()) return;
  const auto now_ms = planner_.now_ms();
  if (!now_ms || !host_.serves()) return wake(kAgendaRestMs);
  for (std::size_t looks = 0; looks < kAgendaLooksAtOnce && first_ms() <= *now_ms; ++looks) {
    if (proposed_.size() >= kAgendaProposedMax) return;
    if (shard_.clock().steady_ms() < rests_until_ms_) break;
    look(by_time_.begin()->second, *now_ms);
  }
  set_timer(*now_ms);
}

void Agenda::look(Index id, std::int64_t now_ms, bool knows_last_job) {
  const metadata::Schedule* schedule = shard_.cluster().schedules().find(host_.id(), id);
  if (schedule == nullptr || schedule->is_paused) return unplan(id);
  const auto timetable = planner_.timetable_of(*schedule);
  if (!timetable) {
    complain(fmt::format("the schedule {} cannot be read here: {}", schedule->name, timetable.error()));
    return plan(id, now_ms + kAgendaLongRestMs);
  }
  const std::int64_t done_ms =
      std::max(schedule->since_ms, host_.partition().moves().done_until(id, schedule->name));
  const std::int64_t planned_ms = planner_.next_job_ms(*timetable, done_ms, now_ms);
  if (done_ms - now_ms > ClusterClock::kSmallStepMs) {
    complain(
        fmt::format("a clock was ahead, so the schedule {} rests for {} s; to start it now, delete it and "
                    "create it again",
                    schedule->name, (planned_ms - now_ms) / 1000));
    return plan(id, now_ms + kAgendaLongRestMs);
  }
  if (planned_ms > now_ms) return plan(id, planned_ms);
  if (!host_.queue_settings().rules) {
    complain("the topic is not a queue any more; set queue.enable=true, or delete its schedules");
    rests_until_ms_ = shard_.clock().steady_ms() + kAgendaRestMs;
    return;
  }
  if (schedule->skips_unfinished && !knows_last_job) {
    begin_work(id);
    to_read_.push_back(id);
    return wake();
  }
  if (schedule->skips_unfinished && last_jobs_->is_unfinished(schedule->name))
    return skip(id, timetable->newest(planned_ms, now_ms));
  make_job(*schedule, planned_ms, planned_ms != timetable->next(done_ms));
}

void Agenda::read_last_jobs() {
  if (!reading_.empty() || to_read_.empty()) return;
  reading_.swap(to_read_);
  last_jobs_->catch_up([weak = weak_from_this()](kafka::ErrorCode error) {
    if (const auto agenda = weak.lock()) agenda->last_jobs_read(error);
  });
}

void Agenda::last_jobs_read(kafka::ErrorCode error) {
  if (shard_.is_stopped()) return;
  const auto now_ms = planner_.now_ms();
  const bool is_read = error == kafka::ErrorCode::kNone;
  if (!is_read && error != kafka::ErrorCode::kNotLeaderOrFollower)
    complain("its unfinished jobs cannot be read");
  for (const Index schedule : std::exchange(reading_, {})) {
    end_work(schedule, is_read ? 0 : now_ms.value_or(0) + kAgendaRestMs);
    if (is_read && now_ms) look(schedule, *now_ms, true);
  }
  wake();
}

// The log has the skip, so that no later leader takes the time for a missed one.
void Agenda::skip(Index schedule, std::int64_t planned_ms) {
  begin_work(schedule);
  host_.propose(partition::SkipTime{schedule, planned_ms}, shard_.clock().monotonic_us() + kSkipPatienceUs,
                [weak = weak_from_this(), schedule, planned_ms](kafka::ErrorCode error) {
                  const auto agenda = weak.lock();
                  if (agenda == nullptr) return;
                  if (error != kafka::ErrorCode::kNone)
                    return agenda->answered(schedule, planned_ms, false, error);
                  ++agenda->shard_.metrics().schedules.skips;
                  agenda->end_work(schedule, planned_ms);
                  agenda->wake();
                });
}

void Agenda::make_job(const metadata::Schedule& schedule, std::int64_t planned_ms, bool skips_times) {
  const Index id = schedule.id;
  begin_work(id);
  host_.take_moved(job_of_schedule(schedule, shard_.clock().due_ms(), planned_ms,
                                   partition::schedule_stamp(id, planned_ms)),
                   [weak = weak_from_this(), id, planned_ms, skips_times](const MoveAnswer& answer) {
                     if (const auto agenda = weak.lock())
                       agenda->answered(id, planned_ms, skips_times, answer.error);
                   });
}

void Agenda::answered(Index schedule, std::int64_t planned_ms, bool skips_times, kafka::ErrorCode error) {
  ScheduleMetrics& metrics = shard_.metrics().schedules;
  end_work(schedule, planned_ms);
  if (error == kafka::ErrorCode::kNone) {
    ++metrics.jobs;
    if (skips_times) ++metrics.outages;
    metrics.lateness.record(
        std::clamp<std::int64_t>(shard_.clock().due_ms() - planned_ms, 0, kAgendaSleepMsMax) * 1000);
  } else {
    // Otherwise the replica is busy, or hands its lead over.
    const bool lasts = error == kafka::ErrorCode::kNotEnoughReplicas || host_.is_copy();
    if (lasts)
      complain(host_.is_copy() ? "the queue is a mirror's copy"
                               : "the disks of too many brokers are nearly full");
    rests_until_ms_ = shard_.clock().steady_ms() + (lasts ? kAgendaRestMs : kAgendaBusyRestMs);
  }
  wake();
}

void Agenda::complain(std::string_view why) {
  ++shard_.metrics().schedules.failures;
  if (shard_.clock().steady_ms() < quiet_until_ms_) return;
  quiet_until_ms_ = shard_.clock().steady_ms() + kAgendaLongRestMs;
  log(LogLevel::kWarning, "Partition {}-{} cannot take the job of a schedule, and tries again: {}.",
      host_.name().topic, host_.name().partition, why);
}

}  // namespace kontiki::broker
