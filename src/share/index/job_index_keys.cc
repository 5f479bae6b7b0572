// JobIndex: puts jobs into their KeyQueues, and takes them out.

#include "share/index/job_index.h"

#include <utility>

namespace kontiki::share {

KeyHash JobIndex::hash_of(std::optional<std::string_view> key) const {
  return key ? hash_of_key(*key, order_.seed) : order_.is_fair ? kKeyless : 0;
}

void JobIndex::link(const Window& window, Node& node) {
  const Entry& entry = node.second;
  key_queues_.link(node);
  if (entry.rank.place > end_) beyond_end_.emplace(entry.rank.place.value, node.first);
  if (entry.before == nullptr && entry.after != nullptr) mark(window, *entry.after);
}

void JobIndex::unlink(Node& node) {
  beyond_end_.erase({node.second.rank.place.value, node.first});
  key_queues_.unlink(node);
}

// An ordered key keeps all its unfinished jobs in its key queue. Any other has only those that are due and with nobody.
void JobIndex::follow_state(const Window& window, Node& node, State state) {
  Entry& entry = node.second;
  if (entry.key == 0) return;
  const bool was_locked = entry.is_locked;
  key_queues_.count_lock(entry, state == State::kAcquired);
  entry.has_backed_off |= state == State::kBackingOff;
  const bool is_queued =
      state == State::kAvailable && !entry.has_expired && !entry.has_long_delay && entry.due_ms == 0;
  if (!keeps_order(entry.key) && is_queued && entry.chain == nullptr) {
    // A job that is given back without a wait lets all others of its key pass.
    if (std::exchange(entry.has_backed_off, false))
      key_queues_.take_turn(node, end_);
    else if (was_locked && held_back_.run_of(node.first))
      entry.rank = {end_, 0};
    else if (was_locked)
      key_queues_.step_back(window, node, end_);
    link(window, node);
  } else if (!keeps_order(entry.key) && !is_queued && entry.chain != nullptr) {
    entry.chain->has_moved = true;
    unlink(node);
  }
  if (entry.chain != nullptr && entry.before == nullptr) key_queues_.touch(*entry.chain);
}

void JobIndex::settle_keys(const Window& window) {
  for (const KeyQueue* queue : key_queues_.touched()) {
    if (queue->first == nullptr) continue;
    mark(window, *queue->first);
    has_news_ |= queue->first->second.wait == Wait::kReady;
  }
  key_queues_.settle();
}

void JobIndex::identify(const Window& window, Offset offset, std::optional<std::string_view> key) {
  if (unread_.erase(offset) == 0) return;
  Node& node = *entries_.find(offset);
  Entry& entry = node.second;
  entry.is_unread = false;
  entry.key = hash_of(key);
  if (keeps_order(entry.key)) link(window, node);
  sort_in(window, node);
  has_news_ = true;
  if (entry.key == 0 && !order_.has_priorities && entry.expires_ms == kNoDeadline)
    remove(window, node, false);
  settle_keys(window);
}

void JobIndex::pass_over(const std::vector<Offset>& firsts) {
  for (const Offset offset : firsts) entries_.at(offset).chain->is_passed_over = true;
}

KeyWait JobIndex::key_wait(Offset offset, KeyHash row_key_queue) const {
  const auto at = entries_.find(offset);
  if (at == entries_.end()) return key_queues_.wait_of(offset, nullptr, row_key_queue, end_);
  return key_queues_.wait_of(offset, &at->second, at->second.key_queue(), end_);
}

// A restore or a mirror replaces the rank that this partition has given.
void JobIndex::move_in_order(const Window& window, Node& node, Rank rank) {
  Entry& entry = node.second;
  if (entry.chain == nullptr || !keeps_order(entry.key) || entry.rank == rank || rank.place == node.first)
    return;
  Node* const after = entry.after;
  unlink(node);
  entry.rank = rank;
  link(window, node);
  mark(window, node);
  if (after != nullptr) mark(window, *after);
}

std::optional<Offset> JobIndex::follower(Offset offset, bool several_of_a_key) const {
  const auto at = entries_.find(offset);
  const Node* next = at == entries_.end() ? nullptr : key_queues_.next_of(*at, several_of_a_key, end_);
  return next != nullptr && next->first > offset ? std::optional(next->first) : std::nullopt;
}

std::optional<KeyHash> JobIndex::key_at(Offset offset) const {
  const auto at = entries_.find(offset);
  if (offset >= end_ || (at != entries_.end() && at->second.is_unread)) return std::nullopt;
  return at == entries_.end() ? 0 : at->second.key;
}

std::map<KeyHash, std::int64_t> JobIndex::keys_in(const std::vector<Part>& parts) const {
  std::map<KeyHash, std::int64_t> counts;
  for (const Part& part : parts)
    for (auto at = entries_.lower_bound(part.first); at != entries_.end() && at->first <= part.last; ++at)
      if (at->second.key > kKeyless) ++counts[at->second.key];
  return counts;
}

}  // namespace kontiki::share
