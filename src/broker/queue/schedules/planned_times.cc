#include "broker/queue/schedules/planned_times.h"

#include "broker/cluster/clocks/clock_vote.h"
#include "broker/shard/shard_context.h"

#include <algorithm>
#include <utility>

namespace kontiki::broker {
namespace {

// A broker that has just started gets this time to compare its clock with the others.
constexpr std::int64_t kFirstComparisonMs = 30'000;

}  // namespace

PlannedTimes::PlannedTimes(ShardContext& shard) : shard_(shard), started_ms_(shard.clock().steady_ms()) {}

std::optional<std::int64_t> PlannedTimes::now_ms() const {
  const ClusterClock& clock = shard_.clock();
  const bool awaits_comparison = !clock.is_compared() && shard_.cluster().nodes().size() > 1 &&
                                 clock.steady_ms() - started_ms_ < kFirstComparisonMs;
  const std::int64_t wall_ms = clock.wall_ms(), due_ms = clock.due_ms();
  // After a large step ahead either time may be the wrong one.
  if (awaits_comparison || wall_ms - due_ms > kClocksAgreeMs || due_ms >= metadata::kScheduleTimeMsMax)
    return std::nullopt;
  return due_ms;
}

std::int64_t PlannedTimes::next_job_ms(const calendar::Timetable& timetable, std::int64_t done_ms,
                                       std::int64_t now_ms) const {
  const std::int64_t first_ms = timetable.next(done_ms);
  // A time before this broker's start was missed in an outage, however short that was.
  const std::int64_t running_ms = shard_.clock().steady_ms() - started_ms_;
  return now_ms - first_ms > std::min(kCatchUpMs, running_ms) ? timetable.newest(first_ms, now_ms) : first_ms;
}

Result<calendar::Timetable, std::string> PlannedTimes::timetable_of(const metadata::Schedule& schedule) {
  auto zone = zones_.find(schedule.zone);
  if (!zone) return unexpected("zone: " + zone.error());
  if (schedule.cron.empty()) return calendar::Timetable(schedule.created_ms, schedule.every_ms);
  const auto cron = calendar::Cron::parse(schedule.cron);
  if (!cron) return unexpected("cron: " + cron.error());
  return calendar::Timetable(*cron, std::move(*zone));
}

}  // namespace kontiki::broker
