// Coordinator: its leadership, its live groups, and time.
#include "group/coordinator.h"

#include <algorithm>

namespace kontiki::group {

// ---- the lead -------------------------------------------------------------------------------------------

void Coordinator::become_leader(Term term, std::int64_t now_ms) {
  if (term <= newest_term_) return;  // given up before: commands of that time may still be on their way
  step_down();
  leader_term_ = newest_term_ = term;
  if (groups_.started_term() == term) start_serving(now_ms);
}

void Coordinator::start_serving(std::int64_t now_ms) {
  serving_ = true;
  expiry_.begin_lead(now_ms);
  for (const auto& [name, group] : groups_.all()) {
    if (group.state == State::kEmpty) continue;
    LiveGroup& live = live_.emplace(name, LiveGroup::of(group)).first->second;
    const bool is_assigned = group.state == State::kStable;
    for (auto& [id, member] : live.members) {
      member.touch(now_ms);
      member.owes_sync = !is_assigned;
    }
    for (auto& [id, consumer] : live.consumers) {
      consumer.expires_ms = now_ms + session_ms(name, live, consumer.consumer);
      if (!consumer.consumer.revoking.empty())
        consumer.revoke_by_ms = now_ms + consumer.consumer.rebalance_timeout_ms;
    }
    if (!is_assigned) live.sync_deadline_ms = now_ms + live.rebalance_timeout_ms();
    earlier_.resume(name, live, now_ms);
    if (group.state == State::kPreparingRebalance) prepare_rebalance(name, live, now_ms);
    settle(name);
  }
}

std::int64_t Coordinator::session_ms(const std::string& name, const LiveGroup& group,
                                     const Consumer& consumer) const {
  if (consumer.classic) return consumer.classic->session_timeout_ms;
  const Rules rules = topics_.rules(name);
  return group.is_share() ? rules.share_session_timeout_ms : rules.consumer_session_timeout_ms;
}

void Coordinator::step_down() {
  constexpr Error kError = Error::kNotCoordinator;
  if (serving_) earlier_.clear();
  for (const auto& [name, group] : live_) earlier_.note(name, group);
  commands_.refuse_all(kError);
  keeper_.end_lead();
  expiry_.end_lead();
  for (auto& [name, group] : live_)
    for (auto& [id, live] : group.members) answer_waiting(name, live, kError);
  live_.clear();
  live_bytes_ = 0;
  timers_.clear();
  leader_term_.reset();
  serving_ = false;
}

void Coordinator::applied(const Entry& entry, std::int64_t now_ms) {
  if (!leader_term_ || entry.header.term < *leader_term_) return;
  if (entry.header.term > *leader_term_) return step_down();
  if (entry.header.kind == EntryKind::kTermStart && !serving_) start_serving(now_ms);
  if (entry.header.kind != EntryKind::kCommand || !serving_) return;
  const CommandQueue::Applied command = commands_.applied(entry.payload);
  keeper_.applied(command.number);
  if (!command.group) return;
  const std::string& name = *command.group;
  const auto live = live_.find(name);
  if (live == live_.end()) return;
  if (live->second.state == State::kDead && !commands_.has_command_about(name))
    forget(live);
  else if (live->second.is_empty())
    settle(name);
}

// ---- live groups ----------------------------------------------------------------------------------------

Error Coordinator::check_serving() const {
  if (serving_) return Error::kNone;
  return leader_term_ ? Error::kCoordinatorLoadInProgress : Error::kNotCoordinator;
}

Error Coordinator::check_capacity() const {
  if (const Error error = check_serving(); error != Error::kNone) return error;
  return commands_.is_full() ? Error::kCoordinatorNotAvailable : Error::kNone;
}

// Members count twice here, as they do in memory: live, and as they are replicated.
std::size_t Coordinator::room_for_members() const {
  const std::size_t bytes = groups_.bytes() + live_bytes_ + commands_.bytes();
  const std::size_t most = limits::kCoordinatorBytesMax + limits::kCoordinatorReserveBytes;
  return most - std::min(most, bytes);
}
std::size_t Coordinator::room() const {
  const std::size_t left = room_for_members();
  return left - std::min(left, limits::kCoordinatorReserveBytes);
}

LiveGroup* Coordinator::find(const std::string& group) {
  const auto it = live_.find(group);
  if (it != live_.end()) return &it->second;
  const Group* replicated = groups_.find(group);
  return replicated == nullptr ? nullptr : &live_.emplace(group, LiveGroup::of(*replicated)).first->second;
}

LiveGroup* Coordinator::find_or_create(const std::string& group) {
  if (LiveGroup* found = find(group)) return found;
  // Live ones may be replicated too, so this is early by at most those.
  if (live_.size() + groups_.all().size() >= limits::kGroupsMax) return nullptr;
  return &live_[group];
}

void Coordinator::forget(LiveGroups::iterator it) {
  timers_.erase({it->second.wake_ms, it->first});
  live_bytes_ -= it->second.counted_bytes;
  live_.erase(it);
}

void Coordinator::settle(const std::string& name) {
  const auto it = live_.find(name);
  if (it == live_.end()) return;
  LiveGroup& group = it->second;
  if (group.state == State::kEmpty && group.promised.empty() && !commands_.has_command_about(name))
    return forget(it);
  live_bytes_ -= group.counted_bytes;
  group.counted_bytes = name.size() + group.bytes();
  live_bytes_ += group.counted_bytes;
  const std::int64_t first_ms = group.deadline_ms();
  if (first_ms == group.wake_ms) return;
  timers_.erase({group.wake_ms, name});
  group.wake_ms = first_ms;
  if (first_ms != kNever) timers_.emplace(first_ms, name);
}

// ---- time -----------------------------------------------------------------------------------------------

std::int64_t Coordinator::next_deadline_ms() const {
  if (!serving_) return kNever;
  return std::min(expiry_.deadline_ms(live_bytes_), timers_.empty() ? kNever : timers_.begin()->first);
}

void Coordinator::tick(std::int64_t now_ms) {
  if (!serving_) return;
  while (!timers_.empty() && timers_.begin()->first <= now_ms) {
    const std::string name = timers_.begin()->second;
    timers_.erase(timers_.begin());
    LiveGroup& group = live_.at(name);
    wake(name, group, now_ms);
    group.wake_ms = kNever;
    settle(name);
  }
  expiry_.tick(now_ms, now_ms + wall_ahead_.expiring_ms, live_bytes_);
}

void Coordinator::learn_starts(const std::map<TopicPartition, Offset>& starts, std::int64_t now_ms) {
  if (serving_) expiry_.learn_starts(starts, now_ms + wall_ahead_.expiring_ms);
}

void Coordinator::wake(const std::string& name, LiveGroup& group, std::int64_t now_ms) {
  std::erase_if(group.promised, [&](const auto& id) { return id.second <= now_ms; });
  const bool owing_are_late = group.sync_deadline_ms <= now_ms;
  if (owing_are_late) group.sync_deadline_ms = kNever;
  std::vector<std::string> lost;
  for (const auto& [id, live] : group.members)
    if (live.deadline_ms() <= now_ms || (owing_are_late && live.owes_sync)) lost.push_back(id);
  for (const std::string& id : lost) remove_member(name, group, id, Error::kUnknownMemberId);
  if (!lost.empty()) members_removed(name, group, now_ms);
  std::set<std::string> silent;
  const bool refuses_all = lacks_topics(group);  // see heartbeat()
  for (auto& [id, live] : group.consumers) {
    if (live.expires_ms > now_ms && live.revoke_by_ms > now_ms) continue;
    if (!refuses_all) {
      silent.insert(id);
      continue;
    }
    for (std::int64_t* deadline_ms : {&live.expires_ms, &live.revoke_by_ms})
      if (*deadline_ms != kNever) *deadline_ms = now_ms + session_ms(name, group, live.consumer);
  }
  if (!silent.empty()) remove_consumers(name, group, std::move(silent), now_ms);
  if (group.state != State::kPreparingRebalance) return;
  if (group.join_deadline_ms <= now_ms)
    join_deadline_passed(name, group, now_ms);
  else
    maybe_complete_join(name, group, now_ms);  // a promise may have been what it waited for
}

}  // namespace kontiki::group
