// JobIndex: the jobs of each key, as a list by rank.

#include "share/index/job_index.h"

#include <iterator>

namespace kontiki::share {
namespace {

constexpr int kLongWalkJobs = 32;

}  // namespace

KeyHash JobIndex::hash_of(std::optional<std::string_view> key) const {
  return key ? hash_of_key(*key, order_.seed) : order_.is_fair ? kKeyless : 0;
}

// The job goes behind those with the same rank.
void JobIndex::link(const Window& window, Node& node) {
  Entry& entry = node.second;
  Key& key = key_of(entry.key_queue());
  const auto is_before = [&](const Node* other) {
    return other != nullptr && other->second.rank <= entry.rank;
  };
  entry.chain = &key;
  entry.before = is_before(key.last) ? key.last : is_before(key.newest) ? key.newest : nullptr;
  if (entry.before != key.last && !shortcuts_.empty()) {
    const auto behind = shortcuts_.lower_bound({entry.key_queue(), entry.rank.place});
    Node* near = behind == shortcuts_.begin() ? nullptr : std::prev(behind)->second;
    if (near != nullptr && near->second.chain == &key &&
        (entry.before == nullptr || entry.before->second.rank < near->second.rank))
      entry.before = near;
  }
  entry.after = entry.before == nullptr ? key.first : entry.before->second.after;
  int walked = 0;
  for (; is_before(entry.after); ++walked)
    entry.before = std::exchange(entry.after, entry.after->second.after);
  entry.is_shortcut = walked > kLongWalkJobs && entry.rank.place == node.first;
  if (entry.is_shortcut) shortcuts_[{entry.key_queue(), node.first}] = &node;
  (entry.before == nullptr ? key.first : entry.before->second.after) = &node;
  (entry.after == nullptr ? key.last : entry.after->second.before) = &node;
  key.newest = &node;
  ++key.jobs;
  if (entry.rank.place > end_) beyond_end_.emplace(entry.rank.place.value, node.first);
  if (order_.has_key_queues() && (!key.parked_from || entry.rank < *key.parked_from)) ++key.in_turn;
  if (order_.has_key_queues() && entry.before == nullptr) touch(key);
  if (entry.before == nullptr && entry.after != nullptr) mark(window, *entry.after);
}

void JobIndex::unlink(Node& node) {
  Entry& entry = node.second;
  Key& key = *std::exchange(entry.chain, nullptr);
  if (key.newest == &node) key.newest = entry.before;
  if (std::exchange(entry.is_shortcut, false)) shortcuts_.erase({entry.key_queue(), node.first});
  beyond_end_.erase({entry.rank.place.value, node.first});
  (entry.before == nullptr ? key.first : entry.before->second.after) = entry.after;
  (entry.after == nullptr ? key.last : entry.after->second.before) = entry.before;
  entry.before = entry.after = nullptr;
  --key.jobs;
  if (!order_.has_key_queues()) return;
  if (!key.parked_from || entry.rank < *key.parked_from) --key.in_turn;
  touch(key);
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

const JobIndex::Node* JobIndex::next_in_key_queue(const Node& node, bool several_of_a_key) const {
  const Node* after = node.second.after;
  if (after == nullptr || after->second.wait != Wait::kKey || !is_in_turn(after->second)) return nullptr;
  // An answer has its jobs by offset, so one with a given rank may have to begin the next answer.
  return !keeps_order(node.second.key) || (several_of_a_key && after->first > node.first) ? after : nullptr;
}

std::optional<Offset> JobIndex::follower(Offset offset, bool several_of_a_key) const {
  const auto at = entries_.find(offset);
  const Node* next = at == entries_.end() ? nullptr : next_in_key_queue(*at, several_of_a_key);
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
