#include "share/index/job_index.h"

#include <algorithm>

namespace kontiki::share {
namespace {

constexpr std::size_t kKeyTextBytesMax = 128;
constexpr std::size_t kGivenBackMax = 16'384;      // runs; beyond, the oldest one is ready at once
constexpr std::int64_t kPlainRunJobsMin = 10'000;  // fewer are read again more cheaply than they are noted

bool is_available_in(const Window& window, Offset offset) {
  return window.part_from(offset).state == State::kAvailable;
}

bool is_out_of_memory(State state) {
  return state == State::kFinished || state == State::kParked;
}

}  // namespace

// ---- the log --------------------------------------------------------------------------------------------

void JobIndex::add(const Window& window, Offset offset, const Job& job) {
  add_none(window, offset - 1);
  const bool has_order = order_.needs_all_jobs() || (job.key && order_.needs_keys());
  const bool has_wait = job.has_long_delay || job.due_ms >= due_now_ms_;
  if (!has_order && !has_wait && job.expires_ms == kNoDeadline) return add_plain(window, offset);
  const Part part = window.part_from(offset);
  end_plain_run(offset + 1);
  end_ = offset + 1;
  if (is_out_of_memory(part.state)) return;
  const Rank rank = window.rank_of(offset);
  // A job that was delivered or ranked has been due, whatever this leader's clock says.
  const bool waits = has_wait && part.state == State::kAvailable && part.deliveries == 0 && !rank.is_given();
  Node& node = insert(window, offset,
                      {.key = hash_of(job.key),
                       .rank = rank,
                       .due_ms = waits && !job.has_long_delay ? job.due_ms : 0,
                       .due_at_ms = job.due_at_ms,
                       .expires_ms = job.expires_ms,
                       .id = job.id,
                       .priority = order_.obeyed(job.priority),
                       .has_long_delay = waits && job.has_long_delay});
  sort_in(window, node, part);
  KeyQueue* key = node.second.chain;
  if (key != nullptr && job.key && key->text.empty() && (key->jobs > 1 || key->parked_from))
    key->text = job.key->substr(0, kKeyTextBytesMax);
  settle_keys(window);
}

JobIndex::Node& JobIndex::insert(const Window& window, Offset offset, const Entry& entry) {
  Node& node = *entries_.emplace_hint(entries_.end(), offset, entry);
  if (entry.due_ms != 0) due_.emplace(entry.due_ms, offset);
  if (entry.expires_ms != kNoDeadline) expiries_.emplace(entry.expires_ms, offset);
  if (entry.has_long_delay)
    long_delays_.emplace(entry.due_at_ms, offset);
  else if (keeps_order(entry.key))
    link(window, node);
  return node;
}

void JobIndex::add_plain(const Window& window, Offset last) {
  if (last < end_) return;
  for (Offset at = window.next_in_memory(std::exchange(end_, last + 1)); at <= last;) {
    const Offset to = std::min(window.part_from(at).last, last);
    refresh(window, at, to);
    at = window.next_in_memory(to + 1);
  }
}

void JobIndex::add_unreadable(const Window& window, Offset last) {
  while (order_.needs_all_jobs() && end_ <= last) add(window, end_, {});
  end_plain_run(std::max(end_, last + 1));
  add_plain(window, last);
}

void JobIndex::add_none(const Window& window, Offset last) {
  if (end_ <= last) end_plain_run(last + 1);
  while (end_ <= last) {
    end_ = std::min(window.next_in_memory(end_), last + 1);
    if (end_ > last) break;
    const Part part = window.part_from(end_);
    const Offset to = std::min(part.last, last);
    end_ = to + 1;
    if (part.state != State::kAvailable) continue;
    none_.insert(part.first, to);
    if (!is_available_in(window, part.first - 1) || !is_available_in(window, end_) ||
        passable_.run_of(part.first - 1))
      make_passable(to);
  }
}

void JobIndex::make_passable(Offset offset) {
  const auto run = none_.run_of(offset);
  if (!run) return;
  none_.erase(run->first, run->last);
  passable_.insert(run->first, run->last);
}

void JobIndex::pass_beyond(std::size_t runs_max) {
  while (none_.runs().size() > runs_max && passable_.runs().size() < kPageRowsMax)
    make_passable(none_.runs().rbegin()->first);
}

void JobIndex::end_plain_run(Offset next) {
  if (end_ - plain_from_ >= kPlainRunJobsMin && plain_runs_.size() < kPageRowsMax)
    plain_runs_.push_back({plain_from_, end_ - 1});
  plain_from_ = next;
}

std::optional<PlainRun> JobIndex::take_plain_run(const Window& window) {
  if (end_ - plain_from_ >= kPlainRunJobsMin) end_plain_run(end_);
  while (!plain_runs_.empty()) {
    const OffsetSet::Run run = plain_runs_.back();
    plain_runs_.pop_back();
    const auto fresh = fresh_.next(run.first);
    const bool is_known = window.plain_until(run.first, order_.needs_keys()).value_or(kNoOffset) >= run.last;
    if (!is_known && fresh && run.last - fresh->first >= kPlainRunJobsMin / 2)
      return PlainRun{run.first, run.last, order_.needs_keys()};
  }
  return std::nullopt;
}

// ---- changes --------------------------------------------------------------------------------------------

void JobIndex::apply(const Window& window, const Change& change) {
  const auto changed = [&](Offset first, Offset last) {
    if (first < end_) refresh(window, first, std::min(last, end_ - 1));
    make_passable(first - 1);
    make_passable(last + 1);
  };
  Offset first_acquired = kOffsetMax;
  bool has_fresh = false;
  for (const Part& part : change.parts) {
    const bool is_again = part.deliveries > 1 || returned_.run_of(part.last);
    changed(part.first, part.last);
    if (part.state != State::kAcquired) continue;
    first_acquired = std::min(first_acquired, part.first);
    if (is_again)
      again_from_ = part.last + 1;
    else
      has_fresh = true;
  }
  if (first_acquired != kOffsetMax) {
    is_turn_of_fresh_ = !has_fresh;
    if (order_.needs_keys() && !order_.is_fair) watch_old_job(first_acquired);
  }
  for (const auto& [offset, rank] : change.ranks) {
    const auto at = entries_.find(offset);
    if (at != entries_.end()) move_in_order(window, *at, rank);
    // An operator ends any delay by a rank.
    if (at == entries_.end() || (!at->second.has_long_delay && at->second.due_ms == 0)) continue;
    due_.erase({at->second.due_ms, offset});
    at->second.rank = rank;
    end_wait(window, *at);
  }
  if (change.page)
    for (const auto& [first, last] : offsets_of(change.page->rows)) changed(first, last);
  if (end_ < window.start()) {
    end_plain_run(window.start());
    end_ = window.start();
  }
  release_given_back(window);
  settle_keys(window);
}

// An acquisition goes by offset, and a busy key may have a ready job at a low offset for hours.
void JobIndex::watch_old_job(Offset first_acquired) {
  if (again_.run_of(watched_)) return void(is_watched_overdue_ |= first_acquired < watched_);
  auto next = again_.next(watched_ + 1);
  if (!next) next = again_.next(Offset(0));
  watched_ = next ? next->first : kNoOffset;
  is_watched_overdue_ = false;
}

std::optional<Offset> JobIndex::overdue() const {
  return is_watched_overdue_ && again_.run_of(watched_) ? std::optional(watched_) : std::nullopt;
}

void JobIndex::refresh(const Window& window, Offset first, Offset last) {
  for (OffsetSet* set : {&fresh_, &again_, &expired_, &passable_, &none_})
    if (!set->empty()) set->erase(first, last);
  for (Offset at = first; at <= last;) {
    const Part part = window.part_from(at);
    const Offset to = std::min(part.last, last);
    if (part.state == State::kAvailable) {
      (part.deliveries == 0 ? fresh_ : again_).insert(at, to);
      for (auto run = returned_.next(at); run && run->first <= to; run = returned_.next(run->last + 1)) {
        fresh_.erase(run->first, std::min(run->last, to));
        again_.insert(run->first, std::min(run->last, to));
      }
      for (auto run = held_back_.next(at); run && run->first <= to; run = held_back_.next(run->last + 1))
        again_.erase(run->first, std::min(run->last, to));
    } else if (part.state != State::kBackingOff && !returned_.empty()) {
      returned_.erase(at, to);
      held_back_.erase(at, to);
    }
    for (auto entry = entries_.lower_bound(at); entry != entries_.end() && entry->first <= to;) {
      Node& node = *entry++;
      is_out_of_memory(part.state) ? remove(window, node, part.state == State::kFinished)
                                   : sort_in(window, node, part);
    }
    at = to + 1;
  }
}

void JobIndex::sort_in(const Window& window, Node& node) {
  sort_in(window, node, window.part_from(node.first));
}

void JobIndex::sort_in(const Window& window, Node& node, const Part& part) {
  if (order_.has_key_queues()) follow_state(window, node, part.state);
  mark(node, part);
}

void JobIndex::mark(Node& node, const Part& part) {
  auto& [offset, entry] = node;
  // A job that a member holds may still be accepted.
  const bool is_free = part.state == State::kAvailable || part.state == State::kBackingOff;
  if (is_free && entry.has_expired) expired_.insert(offset, offset);
  const bool is_blocked =
      entry.before != nullptr || !is_in_turn(entry) ||
      (entry.chain != nullptr && order_.limits_keys() && key_queues_.room_of(entry.key) == 0);
  const Wait wait = part.state == State::kBackingOff ? Wait::kBackOff
                    : entry.has_long_delay           ? Wait::kLongDelay
                    : entry.due_ms != 0              ? Wait::kDelay
                    : is_blocked                     ? Wait::kKey
                                                     : Wait::kReady;
  const bool has_wait = is_free && !entry.has_expired && !(entry.is_unread && wait == Wait::kReady);
  set_wait(entry, has_wait ? std::optional(wait) : std::nullopt);
  // A job that was given back has stepped back in its key queue, or its key has in the turns.
  const bool has_stepped_back = entry.chain != nullptr && (order_.is_fair || !keeps_order(entry.key));
  OffsetSet& ready = part.deliveries == 0 && !returned_.run_of(offset) ? fresh_ : again_;
  const bool is_ready = entry.wait == Wait::kReady && (has_stepped_back || !held_back_.run_of(offset));
  is_ready ? ready.insert(offset, offset) : ready.erase(offset, offset);
  if (by_priority_ == nullptr) return;
  is_ready ? by_priority_->insert({entry.priority, offset}, &ready == &fresh_)
           : by_priority_->erase({entry.priority, offset});
}

void JobIndex::set_wait(Entry& entry, std::optional<Wait> wait) {
  if (entry.wait) --waits_.at(static_cast<std::size_t>(*entry.wait));
  if (wait) ++waits_.at(static_cast<std::size_t>(*wait));
  entry.wait = wait;
}

void JobIndex::remove(const Window& window, Node& node, bool is_finished) {
  set_wait(node.second, std::nullopt);
  key_queues_.count_lock(node.second, false);
  const Offset offset = node.first;
  const Entry entry = node.second;
  KeyQueue* key = entry.chain;
  if (key != nullptr) unlink(node);
  entries_.erase(offset);
  if (by_priority_ != nullptr) by_priority_->erase({entry.priority, offset});
  due_.erase({entry.due_ms, offset});
  long_delays_.erase({entry.due_at_ms, offset});
  expiries_.erase({entry.expires_ms, offset});
  if (entry.is_unread) unread_.erase(offset);
  if (key == nullptr) return;
  key_queues_.removed(*key, is_finished);
  if (order_.has_key_queues() || entry.after == nullptr || entry.before != nullptr) return;
  sort_in(window, *entry.after);
  has_news_ = true;
}

// It may erase the entry.
void JobIndex::end_wait(const Window& window, Node& node) {
  Entry& entry = node.second;
  entry.due_ms = 0;
  if (std::exchange(entry.has_long_delay, false)) {
    long_delays_.erase({entry.due_at_ms, node.first});
    if (keeps_order(entry.key)) link(window, node);
  }
  sort_in(window, node);
  const bool needs_key = (entry.key != 0 && order_.needs_keys()) || entry.is_unread;
  // A released follower has a rank in the window. With an entry it can be parked, and takes its rank along.
  const bool is_follower = entry.due_at_ms == kEndlessMs;
  if (!needs_key && !is_follower && !order_.has_priorities && entry.expires_ms == kNoDeadline)
    remove(window, node, false);
  has_news_ = true;
}

void JobIndex::advance(const Window& window, std::int64_t due_now_ms, std::int64_t expiry_now_ms) {
  const auto pop = [this](Timers& timers) -> Node& {
    return *entries_.find(timers.extract(timers.begin()).value().second);
  };
  due_now_ms_ = std::max<std::int64_t>(due_now_ms, 1);
  key_queues_.set_time(due_now_ms_);
  while (next_due_ms() < due_now_ms_) end_wait(window, pop(due_));
  while (!order_.is_ordered && !long_delays_.empty() && long_delays_.begin()->first < expiry_now_ms)
    end_wait(window, pop(long_delays_));
  while (!beyond_end_.empty() && beyond_end_.begin()->first <= end_.value) sort_in(window, pop(beyond_end_));
  while (next_expiry_ms() < expiry_now_ms) {
    Node& node = pop(expiries_);
    node.second.has_expired = true;
    sort_in(window, node);
  }
  release_given_back(window);
  key_queues_.open();
  has_news_ |= key_queues_.end_wait_for_locks(window, end_);
  if (std::exchange(has_awaited_keys_, awaits_keys()) && !has_awaited_keys_) has_news_ = true;
  settle_keys(window);
}

void JobIndex::put_behind(const std::vector<Part>& parts) {
  for (const Part& part : parts) {
    if (part.last >= end_) continue;
    returned_.insert(part.first, part.last);
    held_back_.insert(part.first, part.last);
    if (!order_.has_priorities) given_back_[Priority::kNormal].push_back({{part.first, part.last}, end_});
    for (Offset at = part.first; order_.has_priorities && at <= part.last; ++at)
      given_back_[priority_at(at)].push_back({{at, at}, end_});
  }
}

// Then they take turns with the other old jobs, and with newer fresh ones.
void JobIndex::release_given_back(const Window& window) {
  for (auto& [priority, waiting] : given_back_) {
    const OffsetSet& others = by_priority_ == nullptr ? fresh_ : by_priority_->fresh(priority);
    while (!waiting.empty()) {
      const GivenBack oldest = waiting.front();
      const bool has_others = !others.empty() && others.runs().begin()->first < oldest.behind;
      if (has_others && waiting.size() <= kGivenBackMax) break;
      waiting.pop_front();
      held_back_.erase(oldest.jobs.first, oldest.jobs.last);
      refresh(window, oldest.jobs.first, oldest.jobs.last);
      has_news_ = true;
    }
  }
}

// ---- queries --------------------------------------------------------------------------------------------

Offset JobIndex::first_ready(Offset from) const {
  Offset first = kOffsetMax;
  for (const OffsetSet* set : {&fresh_, &again_})
    if (const auto run = set->next(from)) first = std::min(first, run->first);
  return first;
}

std::size_t JobIndex::size() const {
  return entries_.size() + none_.runs().size() + passable_.runs().size();
}

}  // namespace kontiki::share
