#include "share/job_index.h"

#include <algorithm>
#include <functional>

namespace kontiki::share {
namespace {

constexpr std::size_t kKeyTextBytesMax = 128;

bool is_available_in(const Window& window, Offset offset) {
  return window.part_from(offset).state == State::kAvailable;
}

}  // namespace

// ---- the log --------------------------------------------------------------------------------------------

void JobIndex::add(const Window& window, Offset offset, const Job& job) {
  add_none(window, offset - 1);
  const bool is_due = job.due_ms < due_now_ms_;
  const bool is_plain = !job.key && is_due && job.expires_ms == kNoDeadline;
  if (is_plain || window.part_from(offset).state == State::kFinished) return add_plain(window, offset);
  end_ = offset + 1;
  Node& node = *entries_.emplace_hint(entries_.end(), offset,
                                      Entry{.due_ms = is_due ? 0 : job.due_ms, .expires_ms = job.expires_ms});
  if (!is_due) due_.emplace(job.due_ms, offset);
  if (job.expires_ms != kNoDeadline) expiries_.emplace(job.expires_ms, offset);
  if (job.key) link(node, *job.key);
  sort_in(window, node);
}

void JobIndex::link(Node& node, std::string_view key) {
  node.second.key = std::hash<std::string_view>()(key);
  Key& known = keys_[*node.second.key];
  node.second.before = std::exchange(known.last, &node);
  if (node.second.before != nullptr) node.second.before->second.after = &node;
  if (++known.jobs == 2) known.text = key.substr(0, kKeyTextBytesMax);
}

void JobIndex::add_plain(const Window& window, Offset last) {
  if (last >= end_) refresh(window, std::exchange(end_, last + 1), last);
}

void JobIndex::add_none(const Window& window, Offset last) {
  while (end_ <= last) {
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

// ---- changes --------------------------------------------------------------------------------------------

void JobIndex::apply(const Window& window, const Change& change) {
  bool has_acquired = false, has_fresh = false;
  for (const Part& part : change.parts) {
    if (part.first < end_) refresh(window, part.first, std::min(part.last, end_ - 1));
    make_passable(part.first - 1);
    make_passable(part.last + 1);
    if (part.state != State::kAcquired) continue;
    has_acquired = true;
    if (part.deliveries > 1)
      again_from_ = part.last + 1;
    else
      has_fresh = true;
  }
  if (has_acquired) is_turn_of_fresh_ = !has_fresh;
  end_ = std::max(end_, window.start());
}

void JobIndex::refresh(const Window& window, Offset first, Offset last) {
  for (OffsetSet* set : {&fresh_, &again_, &expired_, &passable_, &none_}) set->erase(first, last);
  for (Offset at = first; at <= last;) {
    const Part part = window.part_from(at);
    const Offset to = std::min(part.last, last);
    if (part.state == State::kAvailable) (part.deliveries == 0 ? fresh_ : again_).insert(at, to);
    for (auto entry = entries_.lower_bound(at); entry != entries_.end() && entry->first <= to;) {
      Node& node = *entry++;
      part.state == State::kFinished ? remove(window, node) : sort_in(window, node);
    }
    at = to + 1;
  }
}

void JobIndex::sort_in(const Window& window, Node& node) {
  auto& [offset, entry] = node;
  const Part part = window.part_from(offset);
  const bool may_go = part.state == State::kAvailable && entry.due_ms == 0 && !entry.has_expired;
  const bool is_blocked = may_go && entry.before != nullptr;
  blocked_ += int{is_blocked} - int{std::exchange(entry.is_blocked, is_blocked)};
  OffsetSet& ready = part.deliveries == 0 ? fresh_ : again_;
  may_go && !is_blocked ? ready.insert(offset, offset) : ready.erase(offset, offset);
  // A job that a member holds may still be accepted.
  if (entry.has_expired && (part.state == State::kAvailable || part.state == State::kBackingOff))
    expired_.insert(offset, offset);
}

void JobIndex::remove(const Window& window, Node& node) {
  const Offset offset = node.first;
  const Entry entry = node.second;
  entries_.erase(offset);
  due_.erase({entry.due_ms, offset});
  expiries_.erase({entry.expires_ms, offset});
  blocked_ -= int{entry.is_blocked};
  if (!entry.key) return;
  const auto key = keys_.find(*entry.key);
  if (entry.before != nullptr) entry.before->second.after = entry.after;
  (entry.after == nullptr ? key->second.last : entry.after->second.before) = entry.before;
  if (--key->second.jobs == 0) keys_.erase(key);
  if (entry.after == nullptr || entry.before != nullptr) return;
  sort_in(window, *entry.after);
  has_news_ = true;
}

void JobIndex::advance(const Window& window, std::int64_t due_now_ms, std::int64_t expiry_now_ms) {
  const auto pop = [this](Timers& timers) {
    return entries_.find(timers.extract(timers.begin()).value().second);
  };
  due_now_ms_ = std::max<std::int64_t>(due_now_ms, 1);
  while (next_due_ms() < due_now_ms_) {
    const auto at = pop(due_);
    at->second.due_ms = 0;
    sort_in(window, *at);
    if (!at->second.key && at->second.expires_ms == kNoDeadline) entries_.erase(at);
    has_news_ = true;
  }
  while (next_expiry_ms() < expiry_now_ms) {
    const auto at = pop(expiries_);
    at->second.has_expired = true;
    sort_in(window, *at);
  }
}

// ---- queries --------------------------------------------------------------------------------------------

std::optional<Offset> JobIndex::follower(Offset offset) const {
  const auto at = entries_.find(offset);
  const Node* after = at == entries_.end() ? nullptr : at->second.after;
  if (after == nullptr || !after->second.is_blocked) return std::nullopt;
  return after->first;
}

std::size_t JobIndex::size() const {
  return entries_.size() + none_.runs().size() + passable_.runs().size();
}

Backlog JobIndex::backlog() const {
  Backlog backlog{
      .delayed = std::ssize(due_), .blocked = blocked_, .no_jobs = none_.count() + passable_.count()};
  const Key* longest = nullptr;
  for (const auto& [hash, key] : keys_)
    if (longest == nullptr || key.jobs > longest->jobs) longest = &key;
  if (longest == nullptr || longest->jobs < 2) return backlog;
  backlog.blocking_key = longest->text;
  backlog.blocking_jobs = longest->jobs - 1;
  return backlog;
}

}  // namespace kontiki::share
