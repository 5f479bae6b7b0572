#include "share/leader.h"

#include "share/index/job_index.h"

namespace kontiki::share {

Leader::Leader(const Groups& replicated, std::int64_t now_ms) : live_(replicated) {
  live_.restart_locks(now_ms);
  for (const auto& [group, window] : live_.windows()) {
    settle(group, kNoDeadline);
    ready_times_[group] = ReadyTimes(window, now_ms);
  }
}

void Leader::shorten_locks(std::int64_t now_ms, std::int64_t wall_ms) {
  live_.shorten_locks(now_ms, wall_ms);
  timers_.clear();
  for (const auto& [group, window] : live_.windows()) settle(group, kNoDeadline);
}

void Leader::proposed(const Change& change, std::int64_t now_ms) {
  const std::int64_t before_ms = deadline_of(change.group);
  if (change.kind != Change::Kind::kParts)
    ready_times_.erase(change.group);
  else if (const Window* window = live_.find(change.group))
    ready_times_[change.group].apply(*window, change, now_ms);
  live_.apply(change);
  settle(change.group, before_ms);
  if (change.kind != Change::Kind::kParts) drop_index(change.group);
  if (JobIndex* jobs = index(change.group)) jobs->apply(*live_.find(change.group), change);
}

JobIndex* Leader::index(std::string_view group) const {
  const auto at = indexes_.find(group);
  return at == indexes_.end() ? nullptr : at->second.get();
}

JobIndex& Leader::index_anew(const std::string& group, JobOrder order) {
  JobIndex& made =
      *(indexes_[group] = std::make_shared<JobIndex>(live_.find(group)->start(), std::move(order)));
  made.key_queues().await_locks(*live_.find(group));
  return made;
}

void Leader::applied(const Change& change, std::int64_t now_ms) {
  const std::int64_t before_ms = deadline_of(change.group);
  for (const Part& part : change.parts) {
    if (part.state == State::kAcquired)
      live_.lock_until(change.group, part.first, part.last, change.lock.member, now_ms + change.lock.ms);
    if (part.state == State::kBackingOff)
      live_.back_off_until(change.group, part.first, part.last, now_ms + part.wait_ms);
  }
  if (change.page) live_.see_page(change.group, change.page->index, now_ms);
  settle(change.group, before_ms);
}

void Leader::renew(const std::string& group, std::string_view member,
                   std::span<const Acknowledged::Renewal> renewals, std::int64_t until_ms) {
  const std::int64_t before_ms = deadline_of(group);
  for (const auto& [first, last] : renewals) live_.lock_until(group, first, last, member, until_ms);
  settle(group, before_ms);
}

std::int64_t Leader::deadline_of(const std::string& group) const {
  const Window* window = live_.find(group);
  return window == nullptr || window->deadlines().empty() ? kNoDeadline : window->deadlines().begin()->first;
}

void Leader::settle(const std::string& group, std::int64_t before_ms) {
  const std::int64_t now_ms = deadline_of(group);
  if (now_ms == before_ms) return;
  timers_.erase({before_ms, group});
  if (now_ms != kNoDeadline) timers_.emplace(now_ms, group);
}

}  // namespace kontiki::share
