// Store: the age of records, by their own timestamps. A record is overdue when it has been expired for longer than it may
// wait for the others in its file. Design: docs/design/storage.md.
#include "storage/held/held_plan.h"
#include "storage/store_parts.h"

#include <algorithm>

namespace kontiki::storage {
namespace {

// After so many loads the system keeps nothing in memory, and the read waits for the device.
constexpr std::uint8_t kDatingLoadsMax = 3;

// Returns the age at which the records of the log go, or -1 if they have none.
std::int64_t lifetime_ms(const Retention& retention) {
  return retention.time_ms < 0 && retention.deleted_ms > 0 ? retention.deleted_ms : retention.time_ms;
}

}  // namespace

std::int64_t StoreParts::first_timestamp(Log& log, Segment& segment) {
  if (segment.first_timestamp >= 0 || segment.max_timestamp < 0) return segment.first_timestamp;
  const Wait wait = segment.first_timestamp_loads < kDatingLoadsMax ? Wait::kNo : Wait::kForDevice;
  const auto found =
      first_in_segment(log, segment, 0, {segment.prev.next_offset, segment.last, wait}, nullptr);
  if (!found && found.error().code == ErrorCode::kNotCached) {
    ++segment.first_timestamp_loads;
    if (found.error().piece) load(*found.error().piece, [] {});
    return -1;
  }
  // A segment whose first record is damaged counts as young as its newest one. The scrub reports the damage.
  return segment.first_timestamp = found && *found ? (*found)->timestamp : segment.max_timestamp;
}

// A queue counts the ends of its jobs in eighths of --keep, so its jobs wait only for half of that time here. A queue with a
// waiting job needs a rewrite for each such wait, so that is ten times as long at least.
std::int64_t StoreParts::overdue_after_ms(const Retention& retention) const {
  if (retention.segment_ms < 0) return -1;
  const std::int64_t life_ms = lifetime_ms(retention);
  const std::int64_t of_time = std::max(
      options.segment_ms_min(), life_ms < 0 ? retention.segment_ms : std::min(retention.segment_ms, life_ms));
  if (retention.finished_ms < 0) return retention.time_ms < 0 && retention.deleted_ms < 0 ? -1 : of_time;
  const std::int64_t of_jobs =
      std::max(10 * options.segment_ms_min(), std::min(retention.segment_ms, retention.finished_ms / 2));
  return retention.time_ms < 0 ? of_jobs : std::min(of_time, of_jobs);
}

bool StoreParts::is_overdue(Log& log, Segment& segment, const Retention& retention, std::int64_t wall_ms) {
  const std::int64_t after_ms = overdue_after_ms(retention);
  if (after_ms < 0) return false;
  const Offset end = segment.prev.next_offset + 1;
  if (retention.has_expired(segment.max_timestamp, end, wall_ms - after_ms)) return true;
  const std::int64_t first_ms = first_timestamp(log, segment);
  return retention.has_expired(first_ms, end, wall_ms - after_ms) ||
         retention.is_long_deleted(first_ms, segment.prev.next_offset, wall_ms - after_ms);
}

bool StoreParts::is_tail_overdue(const Log& log, const Retention& retention, std::int64_t wall_ms) const {
  const std::int64_t after_ms = overdue_after_ms(retention);
  const EntryHeader* first = after_ms < 0 ? nullptr : log.first_dated_in_tail();
  return first != nullptr &&
         (retention.has_expired(first->max_timestamp, first->next_offset(), wall_ms - after_ms) ||
          retention.is_long_deleted(first->max_timestamp, first->base_offset, wall_ms - after_ms));
}

// While the state needs an earlier segment, a further file would free nothing.
void StoreParts::limit_segment_span(Log& log, const Retention& retention, std::int64_t wall_ms) {
  log.segment_span = {};
  const std::int64_t life_ms = lifetime_ms(retention);
  if (retention.segment_ms < 0 || life_ms < 0 || retention.keep_from < log.complete_to()) return;
  const std::int64_t ms = std::max(options.segment_ms_min(), std::min(retention.segment_ms, life_ms));
  log.segment_span = {
      .ms = ms, .expired_until_ms = wall_ms - life_ms, .latest_ms = wall_ms + std::min(ms, wall_ms)};
  if (log.is_open()) first_timestamp(log, log.segments.back());
}

bool Store::has_overdue(LogId log_id, const Retention& retention, std::int64_t wall_ms) {
  Log& log = parts_->find(log_id);
  if (log.damage || log.cleaning) return false;
  Retention unneeded = retention;
  unneeded.keep_from = Retention().keep_from;
  for (Segment& segment : log.segments)
    if (segment.max_timestamp >= 0) return parts_->is_overdue(log, segment, unneeded, wall_ms);
  return parts_->is_tail_overdue(log, unneeded, wall_ms);
}

Index StoreParts::overdue_end(Log& log, const HoldRule& rule) {
  const Retention unneeded = without_needs(rule, is_nearly_full);
  Index end = log.start.index;
  if (overdue_after_ms(unneeded) < 0) return end;
  const Offset expired = expired_below(log, unneeded, rule.wall_ms);
  // Retention takes these without a copy.
  Index dropped = log.start.index;
  if (!log.segments.empty()) dropped = droppable(log, rule.retention, rule.wall_ms, log.segments.back().last);
  for (Segment& segment : log.segments) {
    if (segment.prev.next_offset > expired || segment.first() > log.rested) break;
    if (segment.last <= dropped) continue;
    const bool may_have_values = segment.command_bytes > 0 && rule.holding.filter->keeps_values();
    if (!may_have_values && rule.holding.filter->needed_in(span_of(segment, segment.next_offset)).is_whole)
      continue;
    const bool has_only_commands = may_have_values && segment.sealed && segment.max_timestamp < 0;
    if (!has_only_commands && !is_overdue(log, segment, unneeded, rule.wall_ms)) continue;
    if (!segment.sealed) seal_durable(log);
    end = segment.last;
  }
  return end;
}

bool Store::is_tail_pinned(LogId log_id, const HoldRule& rule) {
  Log& log = parts_->find(log_id);
  const Index last = std::min({rule.applied, log.committed, log.last()});
  if (!rule.holding.erases_overdue || log.damage || log.cleaning || log.is_fetching() || !log.tail.has(last))
    return false;
  const Retention unneeded = without_needs(rule, parts_->is_nearly_full);
  if (!parts_->is_tail_overdue(log, unneeded, rule.wall_ms)) return false;
  const EntryHeader& first = *log.first_dated_in_tail();
  const EntrySpan span{.first = log.tail.first(),
                       .last = last,
                       .from = log.segments_end().next_offset,
                       .to = log.tail.at(last).entry.header.next_offset(),
                       .has_expired = true};
  // Retention takes expired entries from the tail. Those that are only deleted go with a segment.
  const bool is_only_deleted = rule.retention.deleted_ms >= 0 && first.base_offset < rule.retention.below;
  if (first.index > log.rested || (!is_only_deleted && first.next_offset() <= rule.retention.keep_from))
    return false;
  return !rule.holding.filter->needed_in(span).is_whole && expired_below(log_id, rule) >= span.from;
}

bool Store::is_segment_due(LogId log_id, const SegmentAge& age) {
  Log& log = parts_->find(log_id);
  if (log.damage || log.cleaning) return false;
  const Offset complete_to = log.complete_to();
  const Index last = std::min(log.committed, log.last());
  if (log.next_offset() <= complete_to || (!log.is_open() && last <= log.segments_end().index)) return false;
  const std::uint64_t in_segment = log.is_open() ? log.segments.back().bytes : 0;
  if (in_segment + log.tail.bytes() >= parts_->segment_bytes_of(log)) return true;
  if (log.incomplete_from != complete_to) {
    log.paces_segments = log.incomplete_from != kNoOffset;
    log.incomplete_from = complete_to;
    log.incomplete_since_ms = age.steady_ms;
  }
  std::int64_t first_ms = -1;
  if (log.is_open() && log.segments.back().max_timestamp >= 0)
    first_ms = parts_->first_timestamp(log, log.segments.back());
  else if (const EntryHeader* first = log.first_dated_in_tail())
    first_ms = first->max_timestamp;
  const std::int64_t waited_ms = age.steady_ms - log.incomplete_since_ms;
  if (waited_ms < age.ms && (first_ms < 0 || age.wall_ms - first_ms < age.ms)) return false;
  // Old timestamps and a tiny segment.ms must make no flood of files. Only compacted held segments are ever joined.
  const auto files = std::ranges::count(log.segments, true, &Segment::sealed) +
                     std::ranges::count(log.held->segments, false, &Segment::is_clean);
  const std::int64_t step_ms = parts_->options.retention_rest_ms / 3;
  return !log.paces_segments || waited_ms >= std::max(step_ms, std::min(step_ms * files, age.pause_max_ms));
}

}  // namespace kontiki::storage
