// PlannedTimes: which planned time of a schedule gets the next job, and the clock by which that is due. Owned by the
// Scheduler, used on its shard. See docs/design/jobs.md.
#pragma once

#include "base/result.h"
#include "calendar/timetable.h"
#include "metadata/schedules.h"

#include <cstdint>
#include <optional>
#include <string>

namespace kontiki::broker {

class ShardContext;

class PlannedTimes {
 public:
  // A job that is later than this was missed in an outage. A change of leaders takes less.
  static constexpr std::int64_t kCatchUpMs = 15'000;

  explicit PlannedTimes(ShardContext& shard);

  // An error is a sentence that begins with the name of the field.
  Result<calendar::Timetable, std::string> timetable_of(const metadata::Schedule& schedule);
  // The time by which jobs are due. None while this broker cannot tell whether its clock is right.
  std::optional<std::int64_t> now_ms() const;
  // The planned time that gets the schedule's next job; it may be later than `now_ms`. `done_ms`: earlier times have theirs.
  std::int64_t next_job_ms(const calendar::Timetable& timetable, std::int64_t done_ms,
                           std::int64_t now_ms) const;

 private:
  ShardContext& shard_;
  const std::int64_t started_ms_;  // on the steady clock
  calendar::Zones zones_;
};

}  // namespace kontiki::broker
