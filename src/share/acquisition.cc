#include "share/acquisition.h"

#include "share/acknowledgement.h"
#include "share/deleted_parts.h"
#include "share/index/job_index.h"

#include <algorithm>
#include <limits>
#include <utility>

namespace kontiki::share {
namespace {

// Expired records may make so many ranges beyond the group's room: otherwise they could keep a full group full.
constexpr std::int64_t kExpiredRangesMax = 2048;
constexpr std::size_t kLeftoverPartsMax = 4096;  // in one change
constexpr std::int64_t kOftenMax = 5;            // deliveries that make a suspect, however high the limit is

std::int64_t allowance(const Window& window, const std::string& member, const Settings& settings,
                       std::int64_t records_max) {
  const Window::Held* held = window.held_by(member);
  const std::int64_t locks_left = settings.partition_max_record_locks - (held == nullptr ? 0 : held->records);
  return std::min(records_max, locks_left);
}

std::optional<OffsetSet::Run> earlier_run(const std::optional<OffsetSet::Run>& one,
                                          const std::optional<OffsetSet::Run>& other) {
  return !one || (other && other->first < one->first) ? other : one;
}

}  // namespace

bool allows_prefetch(std::int32_t tries, const JobLimits& limits) {
  return (tries < 0 || tries >= kPrefetchTriesMin) && !limits.limits_queue() && !limits.limits_keys() &&
         !limits.is_fair;
}

Acquisition::Acquisition(const Groups& groups, const std::string& group, Lock lock, const Settings& settings,
                         std::int64_t records_max, Offset log_start, const Choice& choice)
    : window_(*groups.find(group)),
      settings_(settings),
      records_max_(records_max),
      choice_(choice),
      from_(std::max(window_.start(), log_start)),
      left_(allowance(window_, lock.member, settings, records_max + choice.prefetch)),
      slots_(std::min(left_, records_max)),
      room_(groups.room_of(group)) {
  change_.group = group;
  change_.lock = std::move(lock);
  change_.parts = deleted_parts(window_, log_start);
  if (choice.index != nullptr) {
    const JobOrder& order = choice.index->order();
    if (choice.index->key_queues().awaits_locks() || choice.index->awaits_keys()) left_ = 0;
    has_followers_ =
        choice.several_of_a_key || (order.has_key_queues() && !order.is_fair && !order.is_ordered);
  }
  // Without room only a few jobs can go at all, so none is passed over.
  if (room_ <= 0) choice_.priority.reset();
  if (choice.index == nullptr || room_ <= 0 || left_ <= 0) return;
  if (choice.index->order().is_fair) {
    choose_fairly();
    return;
  }
  take_turns();
  if (choice.several_of_a_key) choose_keys();
}

const OffsetSet& Acquisition::fresh() const {
  return choice_.priority ? choice_.index->by_priority().fresh(*choice_.priority) : choice_.index->fresh();
}

const OffsetSet& Acquisition::again() const {
  return choice_.priority ? choice_.index->by_priority().again(*choice_.priority) : choice_.index->again();
}

// Fresh jobs follow a turn of old ones, and each old job comes again only after the other old ones.
void Acquisition::take_turns() {
  const JobIndex& index = *choice_.index;
  const auto next_fresh = fresh().next(from_);
  if (index.is_turn_of_fresh() && next_fresh && next_fresh->first < choice_.end)
    again_from_ = kOffsetMax;
  else if (const auto overdue = index.overdue();
           overdue && *overdue < choice_.end && again().run_of(*overdue))
    from_ = std::max(from_, *overdue);
  else if (const auto old = again().next(std::max(index.again_from(), from_));
           old && (!choice_.priority || old->first < choice_.end))
    again_from_ = index.again_from();
}

// One job of each key would block all keys for the other members.
void Acquisition::choose_keys() {
  for (auto run = next_ready(from_); run && run->first < choice_.end && chosen_.count() < left_;
       run = next_ready(run->first + 1)) {
    unblocked_.insert(run->first, run->first);
    std::int64_t key_room = std::max<std::int64_t>(
        choice_.index->key_queues().room_of(choice_.index->key_at(run->first).value_or(0)), 1);
    for (std::optional<Offset> job = run->first;
         job && *job < choice_.end && chosen_.count() < left_ && key_room-- > 0;
         job = choice_.index->follower(*job))
      chosen_.insert(*job, *job);
  }
}

// The follower of an ordered key needs the job before it, which the answer may have no room for.
void Acquisition::choose_fairly() {
  const JobIndex& index = *choice_.index;
  Turns turns = index.key_queues().choose_turns(left_, from_, choice_.end, choice_.several_of_a_key,
                                                choice_.priority.value_or(Priority::kNormal), index.end());
  std::ranges::sort(turns.jobs);
  std::ranges::sort(turns.firsts);
  firsts_ = std::move(turns.firsts);
  for (std::size_t first = 0, next = 1; first < turns.jobs.size(); first = next++) {
    while (next < turns.jobs.size() && turns.jobs[next] == turns.jobs[next - 1] + 1) ++next;
    chosen_.insert(turns.jobs[first], turns.jobs[next - 1]);
  }
  unblocked_ = chosen_;
  if (!choice_.several_of_a_key) return;
  for (const Offset job : turns.jobs)
    if (index.keeps_order(*index.key_at(job)) && !std::ranges::binary_search(firsts_, job))
      unblocked_.erase(job, job);
}

std::vector<Offset> Acquisition::passed_over() const {
  std::vector<Offset> jobs;
  auto part = acquired_.begin();
  for (const Offset job : firsts_) {
    while (part != acquired_.end() && part->last < job) ++part;
    if (part == acquired_.end() || job < part->first) jobs.push_back(job);
  }
  return jobs;
}

std::optional<OffsetSet::Run> Acquisition::next_ready(Offset from) const {
  return earlier_run(fresh().next(from), again().next(std::max(from, again_from_)));
}

std::optional<OffsetSet::Run> Acquisition::next_run() const {
  if (choice_.index == nullptr) {
    const auto range = window_.next_available(from_);
    if (range == window_.ranges().end()) return OffsetSet::Run{std::max(window_.end(), from_), kOffsetMax};
    return OffsetSet::Run{std::max(range->first, from_), range->second.last};
  }
  std::optional<OffsetSet::Run> first = unblocked_.next(from_);
  if (chosen_.empty()) first = earlier_run(first, next_ready(from_));
  if (first) first->last = std::min(first->last, window_.part_from(first->first).last);
  if (!first || !choice_.priority) return first;
  first->last = std::min(first->last, choice_.end - 1);
  return first->first <= first->last ? first : std::nullopt;
}

std::optional<Offset> Acquisition::next(Offset end) const {
  const auto run = left_ > 0 ? next_run() : std::nullopt;
  if (!run || run->first >= end) return std::nullopt;
  if (run->first >= window_.end() && room_ <= 0) {
    out_of_room_ = true;
    return std::nullopt;
  }
  return run->first;
}

bool Acquisition::take(Offset last) {
  bool has_taken = false;
  while (const auto at = next(last + 1)) {
    if (*at >= prefetch_end_ && may_prefetch()) {
      end_prefetch();
      continue;
    }
    const Offset to = std::min({next_run()->last, last, *at < prefetch_end_ ? prefetch_end_ - 1 : last});
    has_taken |= *at >= window_.end() ? take_new(*at, to) : take_again(*at, to);
  }
  from_ = std::max(from_, last + 1);
  return has_taken;
}

void Acquisition::end_prefetch() {
  ends_prefetch_ = true;
  left_ = std::min(left_, slots_);
}

bool Acquisition::is_last_delivery(std::int16_t deliveries_so_far) const {
  return choice_.isolates_suspects && deliveries_so_far + 1 >= settings_.delivery_count_limit;
}

bool Acquisition::take_new(Offset first, Offset last) {
  const Offset end = acquired_.empty() ? window_.end() : std::max(window_.end(), acquired_.back().last + 1);
  if (choice_.index != nullptr && first > end) --room_;  // for the jobs in between
  if (is_last_delivery(0)) left_ = 1;
  acquire(first, std::min(last - first + 1, left_), 1);
  --room_;
  return true;
}

bool Acquisition::take_again(Offset first, Offset last) {
  const auto& [start, range] = *window_.find(first);
  if (range.deliveries > 0 && slots_ <= 0) {
    end_prefetch();
    return false;
  }
  std::int64_t count = std::min(last - first + 1, range.deliveries > 0 ? std::min(slots_, left_) : left_);
  const std::int64_t often =
      std::clamp<std::int64_t>((std::int64_t{settings_.delivery_count_limit} + 1) / 2, 2, kOftenMax);
  const bool is_last = is_last_delivery(range.deliveries);
  const bool is_suspect = is_last || (choice_.isolates_suspects && range.deliveries >= often);
  if (is_suspect) {
    const std::int64_t halvings = std::clamp<std::int64_t>(range.deliveries - often + 1, 0, 62);
    const std::int64_t size = std::min(range.last - start + 1, records_max_);
    count = is_last ? 1 : std::min(count, std::max<std::int64_t>(size >> halvings, 1));
  }
  const bool is_whole = first == start && first + count == range.last + 1;
  // All other jobs may be waiting for the first one.
  const bool is_first = choice_.index != nullptr && first == window_.start();
  const bool has_room = is_whole || room_ > 0 || is_first;
  if (!has_room) out_of_room_ = true;
  if (is_suspect || (!has_room && range.deliveries > 0)) end_prefetch();
  if (!has_room || (is_suspect && !acquired_.empty())) {
    from_ = range.last + 1;  // another time
    return false;
  }
  acquire(first, count,
          static_cast<std::int16_t>(
              std::min<int>(range.deliveries + 1, std::numeric_limits<std::int16_t>::max())));
  if (!is_whole) room_ -= 2;
  if (is_suspect) left_ = 0;
  return true;
}

void Acquisition::acquire(Offset first, std::int64_t count, std::int16_t deliveries) {
  const Part part{
      .first = first, .last = first + count - 1, .state = State::kAcquired, .deliveries = deliveries};
  append(change_.parts, part);
  append(acquired_, part);
  from_ = part.last + 1;
  left_ -= count;
  slots_ = std::max<std::int64_t>(slots_ - count, 0);
  for (Offset at = first; has_followers_ && left_ > 0 && at <= part.last; ++at) unblock_follower(at);
}

void Acquisition::unblock_follower(Offset job) {
  const JobIndex& index = *choice_.index;
  const auto follower = index.follower(job, choice_.several_of_a_key);
  if (!follower || (!chosen_.empty() && !chosen_.run_of(*follower))) return;
  if (index.order().limits_keys()) {
    const KeyHash key = *index.key_at(job);
    const auto [room, is_new] = key_room_.try_emplace(key);
    if (is_new) room->second = index.key_queues().room_of(key);
    if (--room->second <= 0) return;
  }
  unblocked_.insert(*follower, *follower);
}

std::int64_t Acquisition::pass(Offset last) {
  std::int64_t passed = 0;
  while (const auto at = next(last + 1)) {
    const Offset to = std::min(next_run()->last, last);
    append(change_.parts, {.first = *at, .last = to, .state = State::kFinished});
    passed += to - *at + 1;
    if (window_.part_from(*at).deliveries > 0) passed_old_ += to - *at + 1;
    from_ = to + 1;
  }
  from_ = std::max(from_, last + 1);
  return passed;
}

Change Acquisition::change() && {
  if (acquired_.empty()) change_.lock = {};
  return std::move(change_);
}

Leftovers leftovers(const Groups& groups, const std::string& group, const JobIndex& index,
                    const Settings& settings, Offset log_start, Offset passable_end) {
  const Window& window = *groups.find(group);
  Leftovers found{.parts = deleted_parts(window, log_start)};
  if (!found.parts.empty()) return found;
  for (const auto& [first, last] : index.passable().runs()) {
    if (first >= passable_end || found.parts.size() >= kLeftoverPartsMax) break;
    found.parts.push_back(
        {.first = first, .last = std::min(last, passable_end - 1), .state = State::kFinished});
  }
  std::int64_t room = groups.room_of(group) + kExpiredRangesMax;
  for (auto run = index.expired().next(window.start()); run && found.parts.size() < kLeftoverPartsMax;) {
    if (room <= 0 && run->first != window.start()) break;
    const Part part = window.part_from(run->first);
    const Offset last = alike_until(run->first, std::min(run->last, part.last), settings);
    append(found.parts, archived(run->first, last, part.deliveries, Cause::kExpired, settings));
    found.expired += last - run->first + 1;
    room -= 2;
    run = index.expired().next(last + 1);
  }
  return found;
}

}  // namespace kontiki::share
