// JobIndex: which jobs leave the memory, how they come back, and how many wait.

#include "share/index/job_index.h"
#include "share/parking/parked_keys.h"

#include <algorithm>
#include <ranges>

namespace kontiki::share {
namespace {

std::int64_t row_time(std::int64_t ms) {
  return std::clamp<std::int64_t>(ms, 0, kTimeMaxMs);
}

}  // namespace

std::size_t JobIndex::load(const Window& window, Wait wait) const {
  if (wait == Wait::kBackOff) return entries_that(wait) + window.ranges_in(State::kBackingOff);
  if (wait != Wait::kReady) return entries_that(wait);
  // Neighbours with different counts are one run here, and several ranges of the window.
  const std::size_t ranges = window.ranges_in(State::kAvailable);
  const std::size_t others =
      entries_that(Wait::kDelay) + entries_that(Wait::kLongDelay) + entries_that(Wait::kKey);
  return entries_that(wait) +
         std::max(fresh_.runs().size() + again_.runs().size(), ranges - std::min(ranges, others));
}

std::size_t JobIndex::largest_load() const {
  return std::max({std::ranges::max(waits_), fresh_.runs().size(), unread_.size(),
                   none_.runs().size() + passable_.runs().size(),
                   static_cast<std::size_t>(expired_.count())});
}

// ---- out ------------------------------------------------------------------------------------------------

Row JobIndex::row_of(const Window& window, Offset offset) const {
  Row row{
      .offset = offset, .deliveries = window.part_from(offset).deliveries, .rank = window.rank_of(offset)};
  const auto at = entries_.find(offset);
  if (at == entries_.end()) return row;
  row.key = at->second.key;
  if (at->second.expires_ms != kNoDeadline) row.expires_ms = row_time(at->second.expires_ms);
  return row;
}

// Jobs that wait for a time go by their offsets, the lowest first. So a page covers few offsets, and the jobs that stay
// lie at the log's end, where the next leader reads them quickly.
std::vector<Row> JobIndex::choose_of_any_priority(const Window& window, Wait wait, std::size_t count,
                                                  const Now& now, std::int64_t soon_ms) const {
  std::vector<Row> rows;
  if (!is_timed(wait)) {
    const bool is_ready = wait == Wait::kReady;
    for (const Offset offset :
         is_ready
             ? (order_.is_fair ? key_queues_.choose_last_turns(count, Priority::kNormal)
                               : choose_ready(count))
             : (order_.has_key_queues() ? key_queues_.choose_to_park(entries_, count) : choose_behind(count)))
      rows.push_back(row_of(window, offset));
  } else if (wait == Wait::kBackOff) {
    for (const auto& [first, range] : window.ranges()) {
      if (rows.size() == count || first >= end_) break;
      const bool has_begun = range.state == State::kBackingOff && range.until_ms != kNoDeadline;
      const std::int64_t left_ms = has_begun ? range.until_ms - now.steady_ms : 0;
      for (Offset at = first; left_ms > soon_ms && at <= range.last && at < end_ && rows.size() < count;
           ++at) {
        if (expired_.run_of(at) || (order_.is_ordered && unread_.contains(at))) continue;
        Row& row = rows.emplace_back(row_of(window, at));
        row.due_ms = row_time(range.ends_ms != 0 ? range.ends_ms : now.wall_ms + left_ms);
        row.left_ms = left_ms;
      }
    }
  } else {
    for (const auto& [offset, entry] : entries_) {
      if (rows.size() == count) break;
      const std::int64_t left_ms =
          entry.has_long_delay ? entry.due_at_ms - now.due_ms : entry.due_ms - now.steady_ms;
      if (entry.wait != wait || left_ms <= soon_ms) continue;
      Row& row = rows.emplace_back(row_of(window, offset));
      row.due_ms = row_time(entry.due_at_ms);
      row.left_ms = entry.has_long_delay ? kTimeMaxMs : row_time(left_ms);
      row.id = entry.id;
    }
  }
  // In an ordered group, a row with a time holds up the later jobs of its key.
  for (Row& row : rows) {
    if (row.key == kKeyless && is_timed(wait)) row.key = 0;
    if (order_.is_ordered && lacks_key(row, wait)) row.id = kKnownWithoutKey;
  }
  return rows;
}

// The last ones, if as many earlier ones stay. A long run of plain jobs costs less than their rows would.
std::vector<Offset> JobIndex::choose_ready(std::size_t count) const {
  std::vector<Offset> chosen;
  for (const OffsetSet* set : {&fresh_, &again_}) {
    const std::size_t enough = chosen.size() + 2 * count;
    for (const auto& [first, last] : set->runs() | std::views::reverse) {
      if (chosen.size() == enough) break;
      if (last - first < static_cast<std::int64_t>(kPageRowsMax)) {
        for (Offset at = last; at >= first && chosen.size() < enough; at = at - 1) chosen.push_back(at);
        continue;
      }
      for (auto at = std::make_reverse_iterator(entries_.upper_bound(last));
           at != entries_.rend() && at->first >= first && chosen.size() < enough; ++at)
        chosen.push_back(at->first);
    }
  }
  if (chosen.size() < 2 * count) return {};
  std::ranges::sort(chosen, std::greater());
  chosen.resize(count);
  return chosen;
}

// The last ones of a key, then those of the next key. So a page has few keys. Jobs that have just come back stay.
std::vector<Offset> JobIndex::choose_behind(std::size_t count) const {
  std::set<Offset> chosen;
  for (const Node& last : entries_ | std::views::reverse) {
    if (chosen.size() == count) break;
    for (const Node* node = &last; node != nullptr && chosen.size() < count; node = node->second.before) {
      const Entry& entry = node->second;
      if (entry.wait != Wait::kKey) break;
      if (is_in_turn(entry) != is_in_turn(last.second) || !chosen.insert(node->first).second) break;
    }
  }
  return {chosen.begin(), chosen.end()};
}

// ---- in -------------------------------------------------------------------------------------------------

// A job beyond the end is read from the log later.
void JobIndex::unpark(const Window& window, const Row& row, const Page& page, std::int64_t until_ms) {
  const Wait wait = page.wait;
  const bool is_unread = order_.needs_keys() && lacks_key(row, wait);
  const KeyHash key = is_unread ? 0 : row.key > kKeyless ? row.key : hash_of(std::nullopt);
  const bool has_order = is_unread || order_.has_priorities || (key != 0 && order_.needs_keys());
  const bool has_long_delay = wait == Wait::kLongDelay && (keeps_order(key) || until_ms != 0);
  if (wait == Wait::kReady) key_queues_.page_had_turn();
  const std::int64_t due_ms = wait == Wait::kDelay ? until_ms : 0;
  if (row.offset >= end_ || (!has_order && !has_long_delay && due_ms == 0 && row.expires_ms == kNoDeadline))
    return;
  if (is_unread) unread_.insert(row.offset);
  insert(window, row.offset,
         {.key = key,
          .rank = row.rank,
          .due_ms = due_ms,
          .due_at_ms = row.due_ms,
          .expires_ms = row.expires_ms,
          .id = may_lack_keys(wait) ? 0 : row.id,
          .priority = order_.obeyed(page.priority),
          .has_long_delay = has_long_delay,
          .is_unread = is_unread,
          .has_waited = wait == Wait::kReady,
          .has_backed_off = wait == Wait::kBackOff});
}

bool JobIndex::awaits_keys() const {
  if (!order_.is_ordered || order_.parked_keys == nullptr) return false;
  return !unread_.empty() || order_.parked_keys->first_unknown().first < end_;
}

void JobIndex::parked_key_changed(const Window& window, KeyHash key) {
  const KeyQueue* queue = key_queues_.parked_changed(key);
  if (queue != nullptr && !order_.has_key_queues()) sort_in(window, *queue->first);
}

// ---- counts ---------------------------------------------------------------------------------------------

void JobIndex::for_each_delayed(const std::function<void(const Row&)>& visit) const {
  for (const auto& [offset, entry] : entries_)
    if (entry.wait == Wait::kDelay || entry.wait == Wait::kLongDelay)
      visit({.offset = offset,
             .due_ms = entry.due_at_ms,
             .key = entry.key,
             .rank = entry.rank,
             .id = entry.id});
}

Offset JobIndex::first_before(const Window& window, std::int64_t steady_ms) const {
  for (Offset at = window.next_in_memory(window.start());; at = window.next_in_memory(at + 1)) {
    if (const auto run = none_.run_of(at)) {
      at = run->last;
      continue;
    }
    const auto found = entries_.find(at);
    if (found == entries_.end()) return at;
    const Entry& entry = found->second;
    if (entry.wait != Wait::kLongDelay && (entry.key > kKeyless || entry.due_ms <= steady_ms)) return at;
  }
}

Backlog JobIndex::backlog(const std::map<KeyHash, KeyRows>& parked) const {
  Backlog backlog{
      .delayed = static_cast<std::int64_t>(entries_that(Wait::kDelay) + entries_that(Wait::kLongDelay)),
      .blocked = static_cast<std::int64_t>(entries_that(Wait::kKey)),
      .no_jobs = none_.count() + passable_.count()};
  const auto compare = [&](std::int64_t jobs, Offset offset, const std::string& text) {
    if (jobs - 1 <= backlog.blocking_jobs) return;
    backlog.blocking_jobs = jobs - 1;
    backlog.blocking_offset = offset;
    backlog.blocking_key = text;
  };
  for (const auto& [hash, key] : key_queues_.all()) {
    if (!keeps_order(hash) || key.first == nullptr) continue;
    const auto rows = key.parked_from ? parked.find(hash) : parked.end();
    compare(key.jobs + (rows == parked.end() ? 0 : rows->second.count), key.first->first, key.text);
  }
  for (const auto& [hash, rows] : parked)
    if (keeps_order(hash)) compare(rows.count, rows.offset, {});
  return backlog;
}

}  // namespace kontiki::share
