// JobIndex: the key queue of each key in a group with limits for keys or with fairness. Only the first job of a key queue is ready,
// and only while the key's limits allow a delivery. See docs/design/limits.md.

#include "share/index/job_index.h"
#include "share/index/rate_limit.h"
#include "share/parking/parked_keys.h"

#include <algorithm>
#include <ranges>
#include <tuple>
#include <unordered_set>

namespace kontiki::share {
namespace {

constexpr int kOldJobsPassedMax = 64;

}  // namespace

// ---- a job changes ----------------------------------------------------------------------------------------

JobIndex::Key& JobIndex::key_of(KeyHash hash) {
  const auto [at, is_new] = keys_.try_emplace(hash);
  at->second.hash = hash;
  if (is_new && order_.parked_keys != nullptr)
    if (const auto front = order_.parked_keys->front(hash)) at->second.parked_from = front->rank;
  return at->second;
}

void JobIndex::touch(Key& key) {
  if (!std::exchange(key.is_touched, true)) touched_.push_back(&key);
}

void JobIndex::count_lock(Entry& entry, bool is_locked) {
  if (std::exchange(entry.is_locked, is_locked) == is_locked) return;
  Key& key = entry.chain != nullptr ? *entry.chain : key_of(entry.key_queue());
  key.locked += is_locked ? 1 : -1;
  key.served += is_locked ? 1 : 0;
  if (is_locked && entry.before == nullptr) key.is_passed_over = false;
  key.has_moved = true;
  touch(key);
  if (order_.has_priorities && order_.limits_keys()) touch_other_lines(entry);
}

// An ordered key keeps all its unfinished jobs in its key queue. Any other has only those that are due and with nobody.
void JobIndex::follow_state(const Window& window, Node& node, State state) {
  Entry& entry = node.second;
  if (entry.key == 0) return;
  const bool was_locked = entry.is_locked;
  count_lock(entry, state == State::kAcquired);
  const bool stands_in_line =
      state == State::kAvailable && !entry.has_expired && !entry.has_long_delay && entry.due_ms == 0;
  if (!keeps_order(entry.key) && stands_in_line && entry.chain == nullptr) {
    if (was_locked) step_back(window, node);
    link(window, node);
  } else if (!keeps_order(entry.key) && !stands_in_line && entry.chain != nullptr) {
    entry.chain->has_moved = true;
    unlink(node);
  }
  if (entry.chain != nullptr && entry.before == nullptr) touch(*entry.chain);
}

// A job that fails without a back-off lets the first fresh job of its key pass. One that is given back lets all pass.
void JobIndex::step_back(const Window& window, Node& node) {
  Rank& rank = node.second.rank;
  const Rank last{end_, 0};
  if (held_back_.run_of(node.first)) return void(rank = last);
  int passed = 0;
  for (const Node* other = key_of(node.second.key_queue()).first;
       other != nullptr && is_in_turn(other->second); other = other->second.after) {
    rank = std::max(rank, other->second.rank);
    if (window.part_from(other->first).deliveries == 0) return;
    if (++passed == kOldJobsPassedMax) return void(rank = last);
  }
}

// ---- a key changes ----------------------------------------------------------------------------------------

std::int64_t JobIndex::locks_left(KeyHash hash) const {
  if (order_.key_concurrency == kNoJobLimit || key_of_key_queue(hash) <= kKeyless) return kAnyNumber;
  std::int64_t left = order_.key_concurrency;
  for (const Priority priority : kPriorities) {
    if (order_.obeyed(priority) != priority) continue;
    if (const auto key_queue = keys_.find(key_queue_of(key_of_key_queue(hash), priority));
        key_queue != keys_.end())
      left -= key_queue->second.locked;
  }
  return std::max<std::int64_t>(left, 0);
}

std::int64_t JobIndex::tokens_left(KeyHash hash) const {
  const KeyHash key = key_of_key_queue(hash);
  return order_.key_rate == nullptr || key <= kKeyless ? kAnyNumber
                                                       : order_.key_rate->tokens(key, due_now_ms_);
}

void JobIndex::await_token(KeyHash hash, Key* key) {
  if (tokens_left(hash) > 0 || (key != nullptr && key->opens_ms != 0)) return;
  const std::int64_t opens_ms = order_.key_rate->time_of_tokens_ms(key_of_key_queue(hash), 1, due_now_ms_);
  openings_.emplace(opens_ms, hash);
  if (key != nullptr) key->opens_ms = opens_ms;
}

void JobIndex::open_keys(const Window& window) {
  for (; next_opening_ms() <= due_now_ms_; openings_.pop()) {
    const auto [opens_ms, hash] = openings_.top();
    const auto key = keys_.find(hash);
    if (key == keys_.end()) {
      freed_keys_.push_back(hash);
    } else if (key->second.opens_ms == opens_ms) {
      key->second.opens_ms = 0;
      touch(key->second);
    }
  }
  if (awaits_locks() && (end_ >= locks_end_ || window.acquired_records() == 0)) {
    locks_end_ = kNoOffset;
    has_news_ = true;
  }
}

void JobIndex::await_locks(const Window& window) {
  if (order_.key_concurrency == kNoJobLimit) return;
  for (const auto& [member, held] : window.held())
    locks_end_ = std::max(locks_end_, window.ranges().at(*held.ranges.rbegin()).last + 1);
}

// The keys that were served go to the end of the turns, and those that got more jobs go behind the others.
void JobIndex::settle_keys(const Window& window) {
  if (order_.is_fair && touched_.size() > 1)
    std::ranges::sort(touched_, {},
                      [](const Key* key) { return std::tuple(key->served, key->turn, key->hash); });
  for (Key* key : touched_) {
    if (key->first != nullptr) mark(window, *key->first);
    const bool is_ready = key->first != nullptr && key->first->second.wait == Wait::kReady;
    has_news_ |= is_ready;
    if (order_.is_fair) place_in_turns(*key, is_ready);
    if (key->first != nullptr && !is_ready) await_token(key->hash, key);
    const std::int64_t enough = key->has_moved ? share_of_key() / 2 : 1;
    if (key->parked_from && key->in_turn < enough) freed_keys_.push_back(key->hash);
    key->served = 0;
    key->has_moved = key->is_touched = false;
    if (key->jobs == 0 && key->locked == 0) keys_.erase(KeyHash{key->hash});
  }
  touched_.clear();
}

// ---- parking ----------------------------------------------------------------------------------------------

// So many jobs of each key stay in memory, ahead of its parked ones.
std::int64_t JobIndex::share_of_key() const {
  const std::size_t even = jobs_in_memory_ / 2 / std::max<std::size_t>(keys_.size(), 2);
  return static_cast<std::int64_t>(std::max<std::size_t>(even, 4));
}

bool JobIndex::wants_parked(KeyHash hash, Rank first) {
  if (first.place > end_ || first == Rank{end_})
    return false;  // a new leader looks at all keys when it is there
  const auto found = keys_.find(hash);
  Key* key = found == keys_.end() ? nullptr : &found->second;
  if (key != nullptr && key->in_turn > 0) return key->in_turn < share_of_key() / 2;
  await_token(hash, key);
  return room_of(hash) > 0;
}

std::size_t JobIndex::rows_wanted(KeyHash hash, Rank first, bool is_freed) {
  const auto found = keys_.find(hash);
  const std::int64_t in_turn = found == keys_.end() ? 0 : found->second.in_turn;
  // The other keys of the page fill their shares too, which spares further reads of it.
  const bool fills_up =
      in_turn > 0 && found->second.parked_from == first && keys_.size() <= jobs_in_memory_ / 8;
  if (!fills_up && !(is_freed && wants_parked(hash, first))) return 0;
  return static_cast<std::size_t>(std::max<std::int64_t>(share_of_key() - in_turn, 0));
}

// First the jobs behind a key's parked ones, then those beyond its share, and last the first job of a key queue.
std::vector<Offset> JobIndex::choose_from_lines(std::size_t count) const {
  struct Line {
    const Node* last;
    std::int64_t jobs;
  };
  std::vector<Offset> chosen;
  const auto shorten = [&](Line& key_queue, std::int64_t jobs) {
    for (; key_queue.jobs > jobs && chosen.size() < count;
         --key_queue.jobs, key_queue.last = key_queue.last->second.before)
      if (key_queue.last->second.wait == Wait::kKey) chosen.push_back(key_queue.last->first);
  };
  std::vector<Line> lines;
  std::unordered_set<const Key*> seen;
  for (const Node& node : entries_ | std::views::reverse) {
    if (chosen.size() == count) break;
    const Key* key = node.second.chain;
    if (node.second.wait != Wait::kKey || !seen.insert(key).second) continue;
    shorten(lines.emplace_back(Line{key->last, key->jobs}),
            key->jobs > key->in_turn ? key->in_turn : share_of_key());
  }
  for (const std::int64_t jobs : {share_of_key(), std::int64_t{1}, std::int64_t{0}})
    for (Line& key_queue : lines) shorten(key_queue, jobs);
  return chosen;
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

// ---- counts -----------------------------------------------------------------------------------------------

// A summary counts only the rows of its page's main key. The other rows are taken to be spread evenly for the sum.
// The key that holds up most jobs is chosen only by the jobs that are known to be its own.
void JobIndex::count_key_queues(const std::map<KeyHash, KeyRows>& parked, std::int64_t parked_rows,
                                Backlog& backlog) const {
  if (!order_.is_ordered && !order_.limits_keys()) return void(backlog.blocked = 0);
  for (const auto& [hash, rows] : parked) parked_rows -= rows.count;
  const std::int64_t with_rows =
      std::ranges::count_if(keys_, [](const auto& one) { return one.second.parked_from.has_value(); });
  for (const auto& [hash, key] : keys_) {
    const auto own = parked.find(hash);
    const std::int64_t known = key.jobs + (own == parked.end() ? 0 : own->second.count);
    const std::int64_t jobs = known + (key.parked_from ? parked_rows / with_rows : 0);
    if (keeps_order(hash) || key.first == nullptr) continue;
    const std::int64_t may_go = std::min(jobs, room_of(hash));
    backlog.blocked -= std::max<std::int64_t>(may_go - (key.first->second.wait == Wait::kReady ? 1 : 0), 0);
    if (known - may_go <= backlog.blocking_jobs) continue;
    backlog.blocking_jobs = known - may_go;
    backlog.blocking_offset = key.first->first;
    backlog.blocking_key = key.text;
  }
  backlog.blocked = std::max<std::int64_t>(backlog.blocked, 0);
}

KeyWait JobIndex::key_wait(Offset offset, KeyHash row_key_queue) const {
  const auto at = entries_.find(offset);
  const Entry* entry = at == entries_.end() ? nullptr : &at->second;
  const KeyHash hash = entry != nullptr ? entry->key_queue() : row_key_queue;
  const auto key = keys_.find(hash);
  const std::int64_t room = room_of(hash);
  std::int64_t ahead = 0;  // jobs of its key; a lower bound
  if (keeps_order(hash)) {
    const bool is_first = entry != nullptr ? entry->before == nullptr && is_in_turn(*entry)
                                           : room == 0 && !has_job_before(hash, Rank{offset});
    if (!is_first) return {KeyWait::kOrder};
  } else if (room != kAnyNumber && key != keys_.end()) {
    const bool is_near = entry != nullptr && is_in_turn(*entry);
    if (!is_near) ahead = key->second.in_turn;
    for (const Node* other = is_near ? entry->before : nullptr;
         other != nullptr && std::cmp_less(ahead, kPageRowsMax); other = other->second.before)
      ++ahead;
  }
  if (ahead < room) return {};
  if (ahead < tokens_left(hash)) return {KeyWait::kConcurrency};
  return {KeyWait::kRate,
          order_.key_rate->time_of_tokens_ms(key_of_key_queue(hash), ahead + 1, due_now_ms_) - due_now_ms_};
}

}  // namespace kontiki::share
