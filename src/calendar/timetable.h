// Timetable: the planned times of a schedule, by a cron expression in a zone or by an interval. All times are ms since
// 1970, and not negative. A value. See docs/design/jobs.md.
#pragma once

#include "calendar/cron.h"
#include "calendar/zone.h"

#include <cstdint>
#include <optional>
#include <utility>

namespace kontiki::calendar {

class Timetable {
 public:
  Timetable(const Cron& cron, Zone zone) : local_(Local{cron, std::move(zone)}) {}
  // The first time is one interval after `start_ms`. Requires every_ms > 0.
  Timetable(std::int64_t start_ms, std::int64_t every_ms) : start_ms_(start_ms), every_ms_(every_ms) {}

  // The first planned time that is later than `after_ms`.
  std::int64_t next(std::int64_t after_ms) const;
  // The last planned time up to `now_ms`. Requires that `planned_ms` is a planned time, and not later than `now_ms`.
  std::int64_t newest(std::int64_t planned_ms, std::int64_t now_ms) const;

 private:
  struct Local {
    Cron cron;
    Zone zone;
    std::int64_t next_fixed_s(std::int64_t after_s) const;
    std::int64_t next_hourly_s(std::int64_t after_s) const;
  };

  std::optional<Local> local_;
  std::int64_t start_ms_ = 0;
  std::int64_t every_ms_ = 0;
};

}  // namespace kontiki::calendar
