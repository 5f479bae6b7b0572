// Schedules, and the Cluster's command for them.
#include "metadata/schedules.h"

#include "metadata/cluster.h"
#include "metadata/fields.h"
#include "metadata/levels.h"
#include "metadata/names.h"
#include "metadata/replay_levels.h"

#include <algorithm>
#include <utility>

namespace kontiki::metadata {
namespace {

std::size_t schedule_bytes(const Schedule& schedule) {
  return schedule.name.size() + schedule.cron.size() + schedule.zone.size() + schedule.value.size() +
         schedule.key.size() + schedule.creator.size();
}

bool is_schedule_time(std::int64_t ms) {
  return ms >= 0 && ms < kScheduleTimeMsMax;
}

bool is_sound_schedule(const Schedule& schedule) {
  return is_valid_topic_name(schedule.name) && schedule.cron.empty() == (schedule.every_ms > 0) &&
         is_schedule_time(schedule.every_ms) && is_schedule_time(schedule.created_ms) &&
         is_schedule_time(schedule.since_ms) && schedule.value.size() <= kScheduleValueBytesMax &&
         schedule.key.size() <= kScheduleKeyBytesMax && schedule.priority <= Priority::kLowest;
}

}  // namespace

Schedule replaced_schedule(const Schedule& known, Schedule wanted) {
  wanted.id = known.id;
  wanted.partition = known.partition;
  wanted.creator = known.creator;
  wanted.is_paused |= known.is_paused;
  if (wanted.cron == known.cron && wanted.every_ms == known.every_ms &&
      (known.cron.empty() || wanted.zone == known.zone)) {
    wanted.created_ms = known.created_ms;
    wanted.since_ms = known.since_ms;
  }
  return wanted;
}

const Schedule* Schedules::find(std::string_view name) const {
  const auto at = by_name_.find(name);
  return at == by_name_.end() ? nullptr : &at->second;
}

const Schedule* Schedules::find(LogId partition, Index id) const {
  const auto names = names_.find(partition);
  if (names == names_.end()) return nullptr;
  const auto name = names->second.find(id);
  return name == names->second.end() ? nullptr : find(name->second);
}

std::vector<Index> Schedules::ids_in(LogId partition) const {
  std::vector<Index> ids;
  if (const auto names = names_.find(partition); names != names_.end())
    for (const auto& [id, name] : names->second) ids.push_back(id);
  return ids;
}

bool Schedules::has_room_for(const Schedule& schedule) const {
  if (const Schedule* known = find(schedule.name))
    return bytes_ - schedule_bytes(*known) + schedule_bytes(schedule) <= kSchedulesBytesMax;
  return by_name_.size() < kSchedulesMax && bytes_ + schedule_bytes(schedule) <= kSchedulesBytesMax;
}

void Schedules::add(Schedule schedule) {
  bytes_ += schedule_bytes(schedule);
  const std::string& name = names_[schedule.partition][schedule.id] = schedule.name;
  by_name_.emplace(name, std::move(schedule));
}

void Schedules::remove(const std::string& name) {
  const auto removed = by_name_.extract(name);
  const Schedule& schedule = removed.mapped();
  bytes_ -= schedule_bytes(schedule);
  const auto names = names_.find(schedule.partition);
  names->second.erase(schedule.id);
  if (names->second.empty()) names_.erase(names);
}

void Schedules::remove_all_in(LogId partition) {
  for (const Index id : ids_in(partition)) remove(find(partition, id)->name);
}

// A repeated resume must not skip a time whose job is still to come.
void Schedules::resume(const std::string& name, std::int64_t now_ms) {
  Schedule& schedule = by_name_.at(name);
  if (std::exchange(schedule.is_paused, false)) schedule.since_ms = std::max(schedule.since_ms, now_ms);
}

void Schedules::write(ByteWriter& out) const {
  FieldWriter(out, MetadataFields{}).keyed(by_name_, &Schedule::name);
}

bool Schedules::read(ByteReader& in) {
  return FieldReader(in, MetadataFields{}).each<Schedule>([this](Schedule schedule) {
    const bool is_new = find(schedule.name) == nullptr && find(schedule.partition, schedule.id) == nullptr;
    if (!is_new || !is_sound_schedule(schedule)) return false;
    add(std::move(schedule));
    return true;
  });
}

std::vector<std::string> Schedules::skipping() const {
  std::vector<std::string> names;
  for (const auto& [name, schedule] : by_name_)
    if (schedule.skips_unfinished) names.push_back(name);
  return names;
}

void Schedules::write_skipping(ByteWriter& out) const {
  const std::vector<std::string> names = skipping();
  write_fields(out, MetadataFields{}, names);
}

bool Schedules::read_skipping(ByteReader& in) {
  std::vector<std::string> names;
  if (!read_fields(in, MetadataFields{}, names)) return false;
  for (const std::string& name : names)
    if (const auto at = by_name_.find(name); at != by_name_.end()) at->second.skips_unfinished = true;
  return names == skipping();
}

bool Schedules::has_details() const {
  return std::ranges::any_of(by_name_, [](const auto& one) { return one.second.has_details(); });
}

void Schedules::write_details(ByteWriter& out) const {
  for (const auto& [name, schedule] : by_name_)
    write_fields(out, MetadataFields{}, schedule.key, schedule.priority, schedule.creator);
}

bool Schedules::read_details(ByteReader& in) {
  for (auto& [name, schedule] : by_name_) {
    if (!read_fields(in, MetadataFields{}, schedule.key, schedule.priority, schedule.creator) ||
        !is_sound_schedule(schedule))
      return false;
    bytes_ += schedule.key.size() + schedule.creator.size();
  }
  return true;
}

Error Cluster::check_command(const ChangeSchedule& command) const {
  const Schedule& wanted = command.schedule;
  if (level_ < kLevelOfSchedules || !is_schedule_time(wanted.since_ms)) return Error::kInvalidRequest;
  const Schedule* known = schedules_.find(wanted.name);
  if (command.needs_level_9() && level_ < kLevelOfScheduleRuns) return Error::kInvalidRequest;
  if (command.needs_level_13() && level_ < kLevelOfScheduleDetails) return Error::kInvalidRequest;
  const bool replaces = command.action == ChangeSchedule::Action::kReplace;
  if (command.action != ChangeSchedule::Action::kCreate && !replaces)
    return known != nullptr && known->id == wanted.id ? Error::kNone : Error::kUnknownSchedule;
  if (!is_sound_schedule(wanted)) return Error::kInvalidRequest;
  const auto queue = partition(wanted.partition);
  if (!queue) return Error::kUnknownTopic;
  if (known != nullptr && partition(known->partition)->topic != queue->topic) return Error::kScheduleExists;
  if (known != nullptr && command.spares_others && !known->creator.empty() &&
      known->creator != wanted.creator && replaced_schedule(*known, wanted) != *known)
    return Error::kScheduleExists;
  if (known == nullptr || replaces)
    return schedules_.has_room_for(wanted) ? Error::kNone : Error::kTooManySchedules;
  const bool is_repeat = known->cron == wanted.cron && known->zone == wanted.zone &&
                         known->every_ms == wanted.every_ms && known->value == wanted.value &&
                         known->skips_unfinished == wanted.skips_unfinished && known->key == wanted.key &&
                         known->priority == wanted.priority;
  return is_repeat ? Error::kNone : Error::kScheduleExists;
}

void Cluster::execute(const ChangeSchedule& command, ApplyResult& result) {
  using enum ChangeSchedule::Action;
  const std::string& name = command.schedule.name;
  const Schedule* known = schedules_.find(name);
  if (known != nullptr && command.action == kCreate) return;
  if (known != nullptr && command.action == kReplace) {
    Schedule replaced = replaced_schedule(*known, command.schedule);
    schedules_.remove(name);
    schedules_.add(std::move(replaced));
  } else if (known == nullptr) {
    Schedule created = command.schedule;
    created.id = applied_;
    schedules_.add(std::move(created));
  }
  const Schedule& schedule = *schedules_.find(name);
  result.changes.emplace_back(ScheduleChanged{schedule.partition, schedule.id});
  if (command.action == kDelete) schedules_.remove(name);
  if (command.action == kPause) schedules_.pause(name);
  if (command.action == kResume) schedules_.resume(name, command.schedule.since_ms);
}

bool Cluster::read_schedules(ByteReader& in) {
  const auto has_queue = [this](const auto& one) { return partition(one.second.partition).has_value(); };
  return schedules_.read(in) && std::ranges::all_of(schedules_.all(), has_queue);
}

}  // namespace kontiki::metadata
