#include "broker/queue/sharing/locks.h"

#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"
#include "share/spare_try.h"

#include <algorithm>
#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::int64_t kClockBehindMs = 100;
constexpr std::int64_t kClockRetryMs = 250;

}  // namespace

Locks::Locks(const SharePart& base, Revocations& revocations, JobJournal& journal)
    : SharePart(base),
      revocations_(revocations),
      journal_(journal),
      expiry_(shard_.deadlines(), [this] { expire(); }) {
  take_over();
}

std::int64_t Locks::ends_in_ms(std::string_view group, Offset offset) const {
  const share::Window* window = log_.window(group);
  if (window == nullptr) return -1;
  const auto range = window->find(offset);
  if (range == window->ranges().end() || range->second.until_ms == share::kNoDeadline) return -1;
  return std::max<std::int64_t>(range->second.until_ms - now_ms(), 0);
}

void Locks::take_on(share::Change& change) {
  revocations_.finish_revoked(change);
  // QueueLimits::spend() announces an acquisition, since it needs the index of its entry.
  // A late extension has nothing to announce.
  const auto is_new_lock = [&](const share::Part& part) {
    return part.state == share::State::kAcquired &&
           log_.window(change.group)->part_from(part.first).state != share::State::kAcquired;
  };
  if (std::ranges::none_of(change.parts, is_new_lock)) journal_.announce(change);
  // A replica that applies the change again after a restart must know when the job has finished.
  const bool is_queue = host_.queue_settings().rules.has_value();
  const auto needs_time = [is_queue](const share::Part& part) {
    return is_queue || part.state == share::State::kAcquired || part.state == share::State::kBackingOff;
  };
  if (std::ranges::any_of(change.parts, needs_time))
    change.decided_ms = std::max<std::int64_t>(shard_.clock().wall_ms() + 1, 1);  // the clock is rounded down
  log_.stage(change);
}

void Locks::give_back(const std::string& group, std::vector<share::Part> parts) {
  if (parts.empty()) return;
  share::Change change{.group = group, .start = {}, .lock = {}, .parts = std::move(parts)};
  take_on(change);
  log_.propose_staged(std::move(change));
}

void Locks::drop_aged(const std::string& group, std::vector<share::Part> parts) {
  share::Change dropping{.group = group, .start = {}, .lock = {}, .parts = parts};
  for (share::Part& part : dropping.parts) part.cause = share::Cause::kExpired;
  journal_.announce(dropping);
  give_back(group, std::move(parts));
}

// The due clock is never ahead, so no lock ends early. A clock that is behind is asked again.
void Locks::shorten_locks() {
  const std::int64_t due_ms = shard_.clock().due_ms();
  const bool is_behind = shard_.clock().wall_ms() - due_ms > kClockBehindMs;
  if (!is_behind || !awaits_clock_) log_.leader().shorten_locks(now_ms(), due_ms);
  awaits_clock_ = is_behind && log_.leader().next_deadline() != nullptr;
  if (awaits_clock_) expiry_.within(kClockRetryMs);
}

void Locks::take_over() {
  awaits_clock_ = false;
  shorten_locks();
  arm();
}

void Locks::expire() {
  if (awaits_clock_) shorten_locks();
  const auto is_due = [&] {
    return log_.leader().next_deadline() != nullptr && log_.leader().next_deadline()->first <= now_ms();
  };
  while (is_due() && log_.may_decide()) {
    const std::string group = log_.leader().next_deadline()->second;
    const share::Window& window = *log_.window(group);
    const std::int64_t locked = window.acquired_records();
    const share::Settings rules = rules_of(settings_of(group));
    std::vector<share::Part> parts = share::expire(window, now_ms(), rules);
    if (const share::MayBeLost may_be_lost = journal_.lost_tries_of(group))
      parts = share::with_spare_tries(parts, window, may_be_lost, rules);
    journal_.note_lost_locks(group, parts, "the lock ended");
    share::Change change{.group = group, .start = {}, .lock = {}, .parts = std::move(parts)};
    take_on(change);
    log_.propose_expired(std::move(change));
    shard_.metrics().share.locks_expired += static_cast<std::uint64_t>(locked - window.acquired_records());
  }
  is_due() ? expiry_.within(ShareLog::kRetryMs) : arm();
}

void Locks::arm() {
  if (const auto* next = log_.leader().next_deadline()) expiry_.at_the_latest(next->first);
}

// A member cannot go on with its other records while it waits for the answer to an acknowledgement.
void Locks::prolong(const std::string& group, const std::string& member, std::int64_t by_ms) {
  const share::Window* window = log_.window(group);
  const share::Window::Held* held = window == nullptr ? nullptr : window->held_by(member);
  if (held == nullptr) return;
  std::vector<std::pair<share::Acknowledged::Renewal, std::int64_t>> locks;  // renewing merges ranges
  for (const Offset first : held->ranges) {
    const share::Window::Range& range = window->ranges().at(first);
    if (range.until_ms != share::kNoDeadline) locks.push_back({{first, range.last}, range.until_ms});
  }
  for (const auto& [range, until_ms] : locks)
    log_.leader().renew(group, member, {&range, 1}, until_ms + by_ms);
}

void Locks::give_up(const std::string& group, const std::string& member) {
  const share::Window* window = log_.window(group);
  if (window == nullptr) return;
  std::vector<share::Part> parts = share::give_up(*window, member, rules_of(settings_of(group)));
  journal_.note_lost_locks(group, parts, "the worker left");
  give_back(group, std::move(parts));
}

}  // namespace kontiki::broker
