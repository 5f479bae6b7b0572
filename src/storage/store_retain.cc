// Store: retention. Whole segments go, oldest first, and behind the last of them what the write-ahead log
// alone has. The new start is staged like everything else, and the files are removed after the flush that
// makes it durable: a crash in between leaves files that recovery removes.
#include "storage/codec.h"
#include "storage/held/held_plan.h"
#include "storage/store_parts.h"

#include <algorithm>
#include <cstdint>

namespace kontiki::storage {
namespace {

constexpr std::size_t kHurriedSurplusBytes = 1u << 20;

// Nothing in it is wanted any more, whatever the size of the log.
bool is_expired(const Segment& segment, const Retention& retention, std::int64_t wall_ms) {
  if (retention.below > Offset(0) && segment.next_offset <= retention.below) return true;
  const bool has_data = segment.next_offset > segment.prev.next_offset;
  return has_data ? retention.has_expired(segment.max_timestamp, segment.next_offset, wall_ms)
                  : retention.time_ms >= 0 || retention.finished_ms >= 0;
}

// The last of the expired entries that have no other before them, up to `last`. None (0) if these are less
// than half and none is overdue: each time costs a snapshot, which is too much for a few records.
Index expired_in(const Tail& tail, Index last, const Retention& retention, std::int64_t wall_ms,
                 bool is_overdue) {
  const auto timestamp = [&](Index i) { return tail.at(i).entry.header.max_timestamp; };  // -1: none
  const auto stays = [&](Index i) {
    return timestamp(i) >= 0 &&
           !retention.has_expired(timestamp(i), tail.at(i).entry.header.next_offset(), wall_ms);
  };
  const Index middle = tail.first() + (last - tail.first()) / 2;
  if ((retention.time_ms < 0 && retention.finished_ms < 0) || (!is_overdue && stays(middle))) return Index(0);
  Index end;
  for (Index i = tail.first(); i <= last; ++i) {
    if (stays(i)) return is_overdue || i > middle ? end : Index(0);
    if (timestamp(i) >= 0) end = i;
  }
  return end;
}

// The last entry, up to `last`, that the log is large enough without. None (0) if that is less than a
// segment.
Index surplus_in(const Log& log, Index last, const Retention& retention, std::size_t segment_bytes) {
  if (retention.bytes < 0) return Index(0);
  const auto wanted = static_cast<std::uint64_t>(retention.bytes);
  std::uint64_t bytes = log.tail_bytes(retention.counted);
  if (bytes < wanted + segment_bytes) return Index(0);
  Index end;
  for (Index i = log.tail.first(); i <= last; ++i) {
    const Entry& entry = log.tail.at(i).entry;
    const bool counts = retention.counted == Counted::kAll || entry.header.kind != EntryKind::kCommand;
    const std::size_t size = counts ? entry.payload.size() : 0;
    if (bytes < wanted + size) break;
    bytes -= size;
    end = i;
  }
  return end;
}

// The last entry, up to `last`, that stands below the shared start. None (0) if those are less than half of the tail.
Index deleted_in(const Log& log, Index last, const Retention& retention) {
  if (!retention.agreed_below || retention.below <= log.segments_end().next_offset) return Index(0);
  const Index end = log.tail.last_below(last, retention.below);
  if (end < log.tail.first()) return Index(0);
  const std::int64_t deleted = log.tail.at(end).entry.header.next_offset() - log.segments_end().next_offset;
  return deleted > 0 && 2 * deleted >= log.next_offset() - log.segments_end().next_offset ? end : Index(0);
}

// Requires that the entry ends a segment, or stands in the tail.
Offset offset_behind(const Log& log, Index entry) {
  if (log.tail.has(entry)) return log.tail.at(entry).entry.header.next_offset();
  return std::ranges::lower_bound(log.segments, entry, {}, &Segment::last)->next_offset;
}

}  // namespace

// The last entry that may go; the one before the log if there is none.
Index StoreParts::droppable(const Log& log, const Retention& retention, std::int64_t wall_ms,
                            Index up_to) const {
  const Index end = droppable_as_counted(log, retention, wall_ms, up_to);
  if (!is_nearly_full || retention.bytes < 0 || retention.counted == Counted::kAll) return end;
  // The commands of share groups can be many times as large as their records.
  Retention whole = retention;
  whole.counted = Counted::kAll;
  whole.keep_from = std::min(retention.keep_from, retention.finished_below);
  return std::max(end, droppable_as_counted(log, whole, wall_ms, up_to));
}

// Commands at the log's start take no offset, so they need no agreement.
Index StoreParts::droppable_now(const Log& log, const Retention& retention, std::int64_t wall_ms,
                                Index up_to) const {
  Retention agreed = retention;
  if (retention.agreed_below)
    agreed.keep_from = std::max(retention.below, std::min(retention.keep_from, log.start.next_offset));
  const Index end = droppable(log, agreed, wall_ms, up_to);
  if (end < retention.keep_entries_from) return end;
  // The tail can be cut at any entry, but a segment goes only whole.
  const Index last = retention.keep_entries_from - 1;
  return log.tail.has(last) ? last : droppable(log, agreed, wall_ms, last);
}

Index StoreParts::droppable_as_counted(const Log& log, const Retention& retention, std::int64_t wall_ms,
                                       Index up_to) const {
  std::uint64_t bytes = log.size_bytes(retention.counted);
  Index end = log.start.index;
  for (const auto& segment : log.segments) {
    // What is on its way to segments is not recorded as durable yet: the log must not start beyond that.
    if (segment.last > up_to || segment.last > log.durable.last.index) return end;
    if (segment.next_offset > retention.keep_from) return end;
    const bool is_dated = segment.max_timestamp >= 0;  // otherwise it is as old as what comes after it
    const std::uint64_t size = segment.size_bytes(retention.counted);
    const bool too_large =
        retention.bytes >= 0 && bytes >= static_cast<std::uint64_t>(retention.bytes) + size;
    const bool goes = too_large || is_expired(segment, retention, wall_ms);
    if (!goes && is_dated) return end;
    if (goes) end = segment.last;
    bytes -= size;
  }
  if (log.tail.empty()) return end;
  const Index last =
      log.tail.last_below(std::min({log.rested, log.committed, log.last()}), retention.keep_from);
  if (last < log.tail.first()) return end;
  // The commands behind a queue's last job may quote it. They go as a segment of commands would, with a new snapshot.
  const bool has_only_commands = log.tail.command_bytes() > 0 && end == log.segments_end().index &&
                                 log.next_offset() == log.segments_end().next_offset;
  if (has_only_commands && retention.finished_ms >= 0 && log.next_offset() > Offset(0))
    return last <= up_to ? last : end;
  const std::size_t surplus_min = std::min(
      segment_bytes_of(log), hurries(log) || retention.drops_small_surplus ? kHurriedSurplusBytes : SIZE_MAX);
  const Index in_tail =
      std::max({expired_in(log.tail, last, retention, wall_ms, is_tail_overdue(log, retention, wall_ms)),
                surplus_in(log, last, retention, surplus_min), deleted_in(log, last, retention)});
  return in_tail <= up_to ? std::max(end, in_tail) : end;
}

// As above, but with the held segments. Entries that were fetched ahead stand between them and the others.
Offset StoreParts::expired_below(const Log& log, const Retention& retention, std::int64_t wall_ms) const {
  std::uint64_t bytes = log.is_fetching() ? 0 : log.size_bytes(retention.counted);
  for (const Segment& segment : log.held->segments) bytes += segment.size_bytes(retention.counted);
  Offset below =
      log.held->segments.empty() ? log.start.next_offset : log.held->segments.front().prev.next_offset;
  bool has_undated = false;  // records above `below`
  const auto passes = [&](const Segment& segment) {
    bytes -= segment.size_bytes(retention.counted);
    const bool is_surplus = retention.bytes >= 0 && bytes >= static_cast<std::uint64_t>(retention.bytes);
    const bool expires = is_surplus || is_expired(segment, retention, wall_ms);
    const bool has_records = segment.max_timestamp >= 0 || segment.has_undated_records();
    if (expires || (!has_records && !has_undated)) below = segment.next_offset;
    has_undated = below < segment.next_offset;
    return expires || segment.max_timestamp < 0;
  };
  if (!std::ranges::all_of(log.held->segments, passes) || log.is_fetching()) return below;
  for (const Segment& segment : log.segments)
    if (!passes(segment)) break;
  return below;
}

Offset StoreParts::expired_in_held(const Log& log, const HoldRule& rule) const {
  const Retention unneeded = without_needs(rule, is_nearly_full);
  const Offset below = expired_below(log, unneeded, rule.wall_ms);
  // The log's own entries stand in the gap before the fetched files.
  if (log.is_fetching()) return below;
  const auto live = std::ranges::upper_bound(log.held->segments, below, {}, &Segment::next_offset);
  const bool has_live = live != log.held->segments.end();
  const auto known = has_live ? log.held->measures.find(live->first()) : log.held->measures.end();
  if (known != log.held->measures.end() &&
      unneeded.has_expired(known->second.expired_newest_ms, known->second.expired_to, rule.wall_ms))
    return known->second.expired_to;
  // A gap between two files has expired, unless compaction has made it.
  const Offset gap_end = has_live ? live->prev.next_offset : log.start.next_offset;
  return std::min(rule.compaction ? below : std::max(below, gap_end), log.start.next_offset);
}

Expired Store::expired(LogId log_id, const HoldRule& rule) const {
  const Log& log = parts_->find(log_id);
  const Retention& retention = rule.retention;
  Expired expired;
  if (log.damage || log.cleaning) return expired;
  bool has_live_held = false;
  if (!log.held->segments.empty()) {
    const Offset below = parts_->expired_in_held(log, rule);
    // Only finished jobs go before an earlier record.
    if (!rule.compaction)
      expired.held_below = rule.holding.takes_more ? below : std::min(below, retention.finished_below);
    if (!log.is_fetching()) expired.start = std::min(below, retention.keep_from);
    // Records without a timestamp expire with the next one that has one.
    has_live_held = std::ranges::any_of(log.held->segments, [&](const Segment& segment) {
      return segment.next_offset > below && segment.max_timestamp >= 0;
    });
  }
  if (has_live_held || log.is_fetching()) return expired;
  const Index end = parts_->droppable(log, retention, rule.wall_ms, log.last());
  if (end > log.start.index && offset_behind(log, end) > log.start.next_offset)
    expired.start = offset_behind(log, end);
  return expired;
}

// A consumer that keeps up must also get records that are old when they come, such as events of long ago.
void StoreParts::let_rest(Log& log) const {
  const std::int64_t steady_ms = clock.monotonic_us() / 1000;
  if (log.resting_since_ms && steady_ms - *log.resting_since_ms < options.retention_rest_ms) return;
  log.rested = log.resting;
  log.resting = log.committed;
  log.resting_since_ms = steady_ms;
}

void StoreParts::seal_durable(Log& log) {
  if (!log.is_open() || log.segments.back().last != log.durable.last.index) return;
  Unsynced unsynced;  // only its index is written, which can be made anew
  // Without room for that the next start would make it anew, if the segment is still there.
  if (!segments.seal(log, unsynced)) log.segments.back().sealed = true;
}

void StoreParts::move_start(Log& log, const LogStart& start) {
  log.start = start;
  log.drop_terms(start.index);
  log.hint = {};
  if (log.segments.empty()) log.durable = {.last = start, .first = Index(0), .bytes = 0};
  stage_state(log);
}

Index Store::droppable(LogId log_id, const Retention& retention, std::int64_t wall_ms) const {
  const Log& log = parts_->find(log_id);
  return log.damage ? log.start.index : parts_->droppable(log, retention, wall_ms, log.last());
}

bool Store::retention_due(LogId log_id, const Retention& retention, std::int64_t wall_ms, Index up_to) const {
  const Log& log = parts_->find(log_id);
  if (log.damage || log.is_fetching()) return false;
  return parts_->droppable_now(log, retention, wall_ms, log.last()) >
         parts_->droppable_now(log, retention, wall_ms, up_to);
}

LogStart Store::retain(LogId log_id, const Retention& retention, std::int64_t wall_ms, Index up_to) {
  Log& log = parts_->find(log_id);
  if (log.damage || log.cleaning || log.is_fetching()) return log.start;
  parts_->let_rest(log);
  parts_->limit_segment_span(log, retention, wall_ms);
  if (log.is_open() && is_expired(log.segments.back(), retention, wall_ms)) parts_->seal_durable(log);
  const Index end = parts_->droppable_now(log, retention, wall_ms, up_to);
  if (end == log.start.index) return log.start;
  LogStart start;
  std::vector<Index> firsts;
  for (const Segment& segment : log.segments) {
    if (segment.last > end) break;
    start = {segment.last, log.term_at(segment.last).value_or(segment.prev.term), segment.next_offset};
    firsts.push_back(segment.first());
  }
  log.segments.erase(log.segments.begin(), log.segments.begin() + static_cast<std::ptrdiff_t>(firsts.size()));
  if (log.tail.has(end)) {
    const EntryHeader& last = log.tail.at(end).entry.header;
    start = {last.index, last.term, last.next_offset()};
    const std::uint64_t before = log.tail.bytes();
    log.tail.drop_to(end);
    if (parts_->hurries(log)) parts_->count_dropped_from_wal(before - log.tail.bytes());
  }
  if (start.next_offset > log.start.next_offset) parts_->eraser.note_deletion();
  parts_->move_start(log, start);
  parts_->after_flush(
      [this, log_id, firsts = std::move(firsts), left = log.kept_ranges(), epoch = log.epoch] {
        const auto it = parts_->logs.find(log_id);
        if (it == parts_->logs.end() || it->second->epoch != epoch) return;  // a later step removes them all
        for (const Index first : firsts) parts_->segments.remove_files(log_id, first);
        parts_->kept.release(log_id, left, parts_->is_nearly_full || parts_->hurries(*it->second));
      });
  return log.start;
}

}  // namespace kontiki::storage
