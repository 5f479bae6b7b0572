// The stamps of scheduled jobs, and the part of Moves that knows them.
#include "base/fields.h"
#include "partition/moves.h"
#include "partition/scheduled_jobs.h"

#include <algorithm>
#include <set>

namespace kontiki::partition {
namespace {

constexpr std::uint64_t kFirstScheduleSource = std::uint64_t{1} << 61;  // above the id of any log
// A schedule has two further sources: for its newest skipped time, and for the count of its runs.
constexpr std::uint64_t kFirstSkipSource = kFirstScheduleSource / 2,
                        kFirstRunSource = kFirstScheduleSource / 4;
// This id has the latest time of all schedules that are forgotten.
constexpr Index kForgottenSchedules{0};

ProducerId source_of_schedule(Index schedule) {
  return schedule_stamp(schedule, 0).id;
}

ProducerId source_of_skips(Index schedule) {
  return move_stamp(LogId(kFirstSkipSource + schedule.value), 0).id;
}

struct ScheduleFields {
  void fields(auto& io, Is<SkipTime> auto& self) const {
    io(self.schedule, self.planned_ms);
    io.require(self.schedule != kForgottenSchedules && self.schedule.value < kFirstRunSource &&
               self.planned_ms > 0);
  }
  void fields(auto& io, Is<ForgetSchedules> auto& self) const {
    io(self.up_to_ms, self.schedules);
    for (const Index schedule : self.schedules)
      io.require(schedule != kForgottenSchedules && schedule.value < kFirstScheduleSource);
  }
};

}  // namespace

ProducerStamp schedule_stamp(Index schedule, std::int64_t planned_ms) {
  return move_stamp(LogId(kFirstScheduleSource + schedule.value), static_cast<std::uint64_t>(planned_ms));
}

ProducerStamp schedule_run_stamp(Index schedule, std::uint64_t run) {
  return move_stamp(LogId(kFirstRunSource + schedule.value), run);
}

void write(ByteWriter& out, const SkipTime& skip) {
  write_fields(out, ScheduleFields{}, skip);
}

bool read(ByteReader& in, SkipTime& skip) {
  return read_fields(in, ScheduleFields{}, skip);
}

void write(ByteWriter& out, const ForgetSchedules& forget) {
  write_fields(out, ScheduleFields{}, forget);
}

bool read(ByteReader& in, ForgetSchedules& forget) {
  return read_fields(in, ScheduleFields{}, forget);
}

std::int64_t Moves::last_time_of(Index schedule) const {
  return static_cast<std::int64_t>(newest_from(source_of_schedule(schedule)));
}

std::int64_t Moves::skipped_time_of(Index schedule) const {
  return static_cast<std::int64_t>(newest_from(source_of_skips(schedule)));
}

std::uint64_t Moves::runs_of(Index schedule) const {
  return newest_from(schedule_run_stamp(schedule, 0).id);
}

void Moves::apply(const SkipTime& skip) {
  if (skip.planned_ms > skipped_time_of(skip.schedule))
    arrived(source_of_skips(skip.schedule), static_cast<std::uint64_t>(skip.planned_ms));
}

// A leader whose metadata is behind may still have a schedule that is forgotten here.
std::int64_t Moves::done_until(Index schedule) const {
  const std::int64_t last_ms = std::max(last_time_of(schedule), skipped_time_of(schedule));
  return last_ms > 0 ? last_ms : last_time_of(kForgottenSchedules);
}

std::vector<Index> Moves::known_schedules() const {
  std::set<Index> schedules;
  const ProducerId first = schedule_run_stamp(kForgottenSchedules, 0).id;
  for (auto at = arrived_.upper_bound(first); at != arrived_.end(); ++at)
    schedules.emplace(static_cast<std::uint64_t>(at->first.value - first.value) % kFirstRunSource);
  schedules.erase(kForgottenSchedules);
  return {schedules.begin(), schedules.end()};
}

void Moves::apply(const ForgetSchedules& forget) {
  for (const Index schedule : forget.schedules) {
    const std::int64_t last_ms = last_time_of(schedule);
    if (last_ms > forget.up_to_ms) continue;
    arrived_.erase(source_of_skips(schedule));
    arrived_.erase(schedule_run_stamp(schedule, 0).id);
    if (last_ms == 0) continue;
    std::uint64_t& forgotten_ms = arrived_[source_of_schedule(kForgottenSchedules)];
    forgotten_ms = std::max(forgotten_ms, static_cast<std::uint64_t>(last_ms));
    arrived_.erase(source_of_schedule(schedule));
  }
}

}  // namespace kontiki::partition
