#include "share/index/key_queues.h"

#include "share/index/rate_limit.h"
#include "share/parking/parked_keys.h"

#include <algorithm>
#include <iterator>
#include <tuple>

namespace kontiki::share {
namespace {

constexpr int kOldJobsPassedMax = 64;
constexpr int kLongWalkJobs = 32;

}  // namespace

// ---- a job changes ----------------------------------------------------------------------------------------

KeyQueue& KeyQueues::queue_of(KeyHash hash) {
  const auto [at, is_new] = queues_.try_emplace(hash);
  at->second.hash = hash;
  if (is_new && order_.parked_keys != nullptr)
    if (const auto front = order_.parked_keys->front(hash)) at->second.parked_from = front->rank;
  return at->second;
}

void KeyQueues::touch(KeyQueue& key) {
  if (!std::exchange(key.is_touched, true)) touched_.push_back(&key);
}

void KeyQueues::link(JobNode& node) {
  IndexedJob& entry = node.second;
  KeyQueue& key = queue_of(entry.key_queue());
  const auto is_before = [&](const JobNode* other) {
    return other != nullptr && std::tie(other->second.rank, other->second.has_stepped_back) <=
                                   std::tie(entry.rank, entry.has_stepped_back);
  };
  entry.chain = &key;
  entry.before = is_before(key.last) ? key.last : is_before(key.newest) ? key.newest : nullptr;
  if (entry.before != key.last && !shortcuts_.empty()) {
    const auto behind = shortcuts_.lower_bound({entry.key_queue(), entry.rank.place});
    JobNode* near = behind == shortcuts_.begin() ? nullptr : std::prev(behind)->second;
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
  if (order_.has_key_queues() && (!key.parked_from || entry.rank < *key.parked_from)) ++key.in_turn;
  if (order_.has_key_queues() && entry.before == nullptr) touch(key);
}

void KeyQueues::unlink(JobNode& node) {
  IndexedJob& entry = node.second;
  KeyQueue& key = *std::exchange(entry.chain, nullptr);
  if (key.newest == &node) key.newest = entry.before;
  if (key.returned == &node) key.returned = entry.before;
  if (std::exchange(entry.is_shortcut, false)) shortcuts_.erase({entry.key_queue(), node.first});
  (entry.before == nullptr ? key.first : entry.before->second.after) = entry.after;
  (entry.after == nullptr ? key.last : entry.after->second.before) = entry.before;
  entry.before = entry.after = nullptr;
  --key.jobs;
  if (!order_.has_key_queues()) return;
  if (!key.parked_from || entry.rank < *key.parked_from) --key.in_turn;
  touch(key);
}

void KeyQueues::removed(KeyQueue& key, bool is_finished) {
  if (order_.has_key_queues()) return void(key.has_moved |= is_finished);
  const bool is_next_parked =
      key.parked_from && (key.first == nullptr || *key.parked_from < key.first->second.rank);
  if (is_finished && is_next_parked) freed_.push_back(key.hash);
  if (key.jobs == 0) queues_.erase(KeyHash{key.hash});
}

// A lock has begun or ended, and the key queues of a key share its limits.
void KeyQueues::touch_other_priorities(const IndexedJob& entry) {
  for (const Priority priority : kPriorities) {
    const KeyHash name = key_queue_of(entry.key, priority);
    if (const auto key_queue = queues_.find(name); key_queue != queues_.end())
      touch(key_queue->second);
    else if (!entry.is_locked && order_.parked_keys != nullptr && order_.parked_keys->front(name))
      freed_.push_back(name);
  }
}

void KeyQueues::count_lock(IndexedJob& entry, bool is_locked) {
  if (std::exchange(entry.is_locked, is_locked) == is_locked) return;
  KeyQueue& key = entry.chain != nullptr ? *entry.chain : queue_of(entry.key_queue());
  key.locked += is_locked ? 1 : -1;
  key.served += is_locked ? 1 : 0;
  if (is_locked && entry.before == nullptr) key.is_passed_over = false;
  key.has_moved = true;
  touch(key);
  if (order_.has_priorities && order_.limits_keys()) touch_other_priorities(entry);
}

void KeyQueues::step_back(const Window& window, JobNode& node, Offset end) {
  Rank& rank = node.second.rank;
  node.second.has_stepped_back = true;
  const Rank last{end, 0};
  int passed = 0;
  for (const JobNode* other = queue_of(node.second.key_queue()).first;
       other != nullptr && is_in_turn(other->second, end); other = other->second.after) {
    rank = std::max(rank, other->second.rank);
    if (window.part_from(other->first).deliveries == 0) return;
    if (++passed == kOldJobsPassedMax) return void(rank = last);
  }
}

void KeyQueues::take_turn(JobNode& node, Offset end) {
  KeyQueue& key = queue_of(node.second.key_queue());
  JobNode* const next = key.returned != nullptr ? key.returned->second.after : key.first;
  const bool passes_next = next != nullptr && is_in_turn(next->second, end);
  Rank& rank = node.second.rank;
  node.second.has_stepped_back = true;
  if (JobNode* const passed = passes_next ? next : key.returned) {
    rank = std::max(rank, passed->second.rank);
    key.newest = passed;  // link() begins its walk there
  }
  if (!passes_next && key.parked_from) rank = std::max(rank, *key.parked_from);
  key.returned = &node;
}

// ---- order -----------------------------------------------------------------------------------------------

bool KeyQueues::is_in_turn(const IndexedJob& entry, Offset end) {
  if (entry.chain == nullptr) return true;
  return entry.rank.place <= end && (!entry.chain->parked_from || entry.rank < *entry.chain->parked_from);
}

const JobNode* KeyQueues::next_of(const JobNode& node, bool several_of_a_key, Offset end) const {
  const JobNode* after = node.second.after;
  if (after == nullptr || after->second.wait != Wait::kKey || !is_in_turn(after->second, end)) return nullptr;
  // An answer has its jobs by offset, so one with a given rank may have to begin the next answer.
  return !order_.keeps_order(node.second.key) || (several_of_a_key && after->first > node.first) ? after
                                                                                                 : nullptr;
}

bool KeyQueues::has_job_before(KeyHash key, Rank rank) const {
  const auto at = queues_.find(key);
  return at != queues_.end() && at->second.first != nullptr && at->second.first->second.rank < rank;
}

// ---- a key changes ----------------------------------------------------------------------------------------

std::int64_t KeyQueues::locks_left(KeyHash hash) const {
  if (order_.key_concurrency == kNoJobLimit || key_of_key_queue(hash) <= kKeyless) return kAnyNumber;
  std::int64_t left = order_.key_concurrency;
  for (const Priority priority : kPriorities) {
    if (order_.obeyed(priority) != priority) continue;
    if (const auto key_queue = queues_.find(key_queue_of(key_of_key_queue(hash), priority));
        key_queue != queues_.end())
      left -= key_queue->second.locked;
  }
  return std::max<std::int64_t>(left, 0);
}

std::int64_t KeyQueues::tokens_left(KeyHash hash) const {
  const KeyHash key = key_of_key_queue(hash);
  return order_.key_rate == nullptr || key <= kKeyless ? kAnyNumber : order_.key_rate->tokens(key, now_ms_);
}

void KeyQueues::await_token(KeyHash hash, KeyQueue* key) {
  if (tokens_left(hash) > 0 || (key != nullptr && key->opens_ms != 0)) return;
  const std::int64_t opens_ms = order_.key_rate->time_of_tokens_ms(key_of_key_queue(hash), 1, now_ms_);
  openings_.emplace(opens_ms, hash);
  if (key != nullptr) key->opens_ms = opens_ms;
}

void KeyQueues::open() {
  for (; next_opening_ms() <= now_ms_; openings_.pop()) {
    const auto [opens_ms, hash] = openings_.top();
    const auto key = queues_.find(hash);
    if (key == queues_.end()) {
      freed_.push_back(hash);
    } else if (key->second.opens_ms == opens_ms) {
      key->second.opens_ms = 0;
      touch(key->second);
    }
  }
}

bool KeyQueues::end_wait_for_locks(const Window& window, Offset end) {
  if (!awaits_locks() || (end < locks_end_ && window.acquired_records() != 0)) return false;
  locks_end_ = kNoOffset;
  return true;
}

void KeyQueues::await_locks(const Window& window) {
  if (order_.key_concurrency == kNoJobLimit) return;
  for (const auto& [member, held] : window.held())
    locks_end_ = std::max(locks_end_, window.ranges().at(*held.ranges.rbegin()).last + 1);
}

// The keys that were served go to the end of the turns, and those that got more jobs go behind the others.
void KeyQueues::settle() {
  if (order_.is_fair && touched_.size() > 1)
    std::ranges::sort(touched_, {},
                      [](const KeyQueue* key) { return std::tuple(key->served, key->turn, key->hash); });
  for (KeyQueue* key : touched_) {
    const bool is_ready = key->first != nullptr && key->first->second.wait == Wait::kReady;
    if (order_.is_fair) place_in_turns(*key, is_ready);
    if (key->first != nullptr && !is_ready) await_token(key->hash, key);
    const std::int64_t enough = key->has_moved ? share_of_key() / 2 : 1;
    if (key->parked_from && key->in_turn < enough) freed_.push_back(key->hash);
    key->served = 0;
    key->has_moved = key->is_touched = false;
    if (key->jobs == 0 && key->locked == 0) queues_.erase(KeyHash{key->hash});
  }
  touched_.clear();
}

// ---- counts -----------------------------------------------------------------------------------------------

// A summary counts only the rows of its page's main key. The other rows are taken to be spread evenly for the sum.
// The key that holds up most jobs is chosen only by the jobs that are known to be its own.
void KeyQueues::count(const std::map<KeyHash, KeyRows>& parked, std::int64_t parked_rows,
                      Backlog& backlog) const {
  if (!order_.is_ordered && !order_.limits_keys()) return void(backlog.blocked = 0);
  for (const auto& [hash, rows] : parked) parked_rows -= rows.count;
  const std::int64_t with_rows =
      std::ranges::count_if(queues_, [](const auto& one) { return one.second.parked_from.has_value(); });
  for (const auto& [hash, key] : queues_) {
    const auto own = parked.find(hash);
    const std::int64_t known = key.jobs + (own == parked.end() ? 0 : own->second.count);
    const std::int64_t jobs = known + (key.parked_from ? parked_rows / with_rows : 0);
    if (order_.keeps_order(hash) || key.first == nullptr) continue;
    const std::int64_t may_go = std::min(jobs, room_of(hash));
    backlog.blocked -= std::max<std::int64_t>(may_go - (key.first->second.wait == Wait::kReady ? 1 : 0), 0);
    if (known - may_go <= backlog.blocking_jobs) continue;
    backlog.blocking_jobs = known - may_go;
    backlog.blocking_offset = key.first->first;
    backlog.blocking_key = key.text;
  }
  backlog.blocked = std::max<std::int64_t>(backlog.blocked, 0);
}

KeyWait KeyQueues::wait_of(Offset offset, const IndexedJob* entry, KeyHash hash, Offset end) const {
  const auto key = queues_.find(hash);
  const std::int64_t room = room_of(hash);
  std::int64_t ahead = 0;  // jobs of its key; a lower bound
  if (order_.keeps_order(hash)) {
    const bool is_first = entry != nullptr ? entry->before == nullptr && is_in_turn(*entry, end)
                                           : room == 0 && !has_job_before(hash, Rank{offset});
    if (!is_first) return {KeyWait::kOrder};
  } else if (room != kAnyNumber && key != queues_.end()) {
    const bool is_near = entry != nullptr && is_in_turn(*entry, end);
    if (!is_near) ahead = key->second.in_turn;
    for (const JobNode* other = is_near ? entry->before : nullptr;
         other != nullptr && std::cmp_less(ahead, kPageRowsMax); other = other->second.before)
      ++ahead;
  }
  if (ahead < room) return {};
  if (ahead < tokens_left(hash)) return {KeyWait::kConcurrency};
  return {KeyWait::kRate,
          order_.key_rate->time_of_tokens_ms(key_of_key_queue(hash), ahead + 1, now_ms_) - now_ms_};
}

}  // namespace kontiki::share
