// Store: moves a log's start past segments that are still needed, and removes or rewrites these held segments later.
// The list of them is part of the log's state, so it changes together with the start. A file goes after the flush that
// makes a state without it durable.
#include "storage/codec.h"
#include "storage/held/held_plan.h"
#include "storage/store_parts.h"

#include <algorithm>
#include <iterator>
#include <ranges>
#include <utility>

namespace kontiki::storage {
namespace {

constexpr std::uint64_t kWorthHoldingBytesMin = 64u << 10;
constexpr std::uint64_t kWastedSegmentsMax = 2;  // above the start, and as much again in the tail
// The rest of the promised day is left for the rewrite itself, and for erasing the shared files.
constexpr std::int64_t kDailyErasureMs = std::int64_t{20} * 3'600'000;

// On a nearly full disk, so much waste is worth a snapshot and an emptied write-ahead log.
std::uint64_t worth_holding_bytes(const Options& options, std::uint64_t state_bytes) {
  return std::max({kWorthHoldingBytesMin, std::uint64_t{options.wal_file_bytes / 8}, state_bytes / 4});
}

Index last_complete(const Log& log, Index up_to) {
  Index end = log.start.index;
  for (const Segment& segment : log.segments) {
    if (!segment.sealed || segment.last > std::min(up_to, log.durable.last.index)) break;
    end = segment.last;
  }
  return end;
}

// Returns the first index of the file whose removal would make the log begin behind its shared start, or 0.
Index file_at_start(const Log& log, const Retention& retention) {
  if (!retention.agreed_below) return Index(0);
  const std::vector<Segment>& held = log.held->segments;
  const Offset start = std::max(retention.below, held.front().prev.next_offset);
  const auto behind =
      std::ranges::find_if(held, [&](const Segment& one) { return one.prev.next_offset > start; });
  // Behind fetched files the log will begin at an offset that is not known yet.
  const bool has_fetched = held.back().last > log.start.index;
  return has_fetched || start < log.start.next_offset ? std::prev(behind)->first() : Index(0);
}

}  // namespace

HeldCleaner::Hooks StoreParts::cleaner_hooks() {
  return {.new_writer = [this](LogId log_id) { return new_held_writer(log_id); },
          .replace = [this](Log& log, Index first, Index last,
                            const Segment* made) { replace_held(log, first, last, made); },
          .is_nearly_full = [this] { return is_nearly_full; }};
}

// Entries have to stand in complete segments before they can be held.
void StoreParts::prepare_holding(Log& log, const HoldRule& rule) {
  const RecordFilter& filter = *rule.holding.filter;
  const std::uint64_t worth_bytes = worth_holding_bytes(options, rule.state_bytes);
  if (is_nearly_full && log.is_open() && log.segments.back().bytes >= worth_bytes) {
    const Segment& newest = log.segments.back();
    if (newest.command_bytes >= worth_bytes ||
        !filter.needed_in(span_of(newest, newest.next_offset)).is_whole)
      seal_durable(log);
  }
  const Index last = std::min({rule.applied, log.committed, log.last()});
  const std::uint64_t bytes_min = is_nearly_full ? worth_bytes : kWastedSegmentsMax * segment_bytes_of(log);
  if (log.tail.bytes() < bytes_min || !log.tail.has(last)) return;
  const EntrySpan span{.first = log.tail.first(),
                       .last = last,
                       .from = log.segments_end().next_offset,
                       .to = log.tail.at(last).entry.header.next_offset(),
                       .has_expired = true};
  if (log.tail.command_bytes() < bytes_min && filter.needed_in(span).is_whole) return;
  const auto is_pinned = [&] {
    const Index expired = droppable(log, without_needs(rule, false), rule.wall_ms, last);
    return log.tail.has(expired) && droppable(log, rule.retention, rule.wall_ms, last) < expired;
  };
  if (is_nearly_full || is_pinned()) empty_wal();
}

Index Store::holdable(LogId log_id, const HoldRule& rule) {
  Log& log = parts_->find(log_id);
  Index end = log.start.index;
  if (log.damage || log.cleaning || log.is_fetching()) return end;
  if (rule.compaction) parts_->let_rest(log);
  // A follower that lags gets a minute or two before it needs a snapshot.
  const Index up_to =
      parts_->is_nearly_full ? rule.applied : std::min(rule.applied, std::max(rule.replicated, log.rested));
  if (rule.holding.takes_more) end = parts_->wasteful_end(log, rule, up_to);
  if (rule.compaction) {
    CompactionReach reach = rule.compaction->reach;
    reach.is_only_held = false;
    end = std::max(end, last_complete(log, std::min(up_to, Compactor::end_of(log, reach))));
  }
  if (!rule.holding.erases_overdue) return end;
  return std::max(end, last_complete(log, std::min({up_to, log.rested, parts_->overdue_end(log, rule)})));
}

Index StoreParts::wasteful_end(Log& log, const HoldRule& rule, Index up_to) {
  prepare_holding(log, rule);
  const bool is_full = is_nearly_full;
  const Index complete = last_complete(log, up_to);
  if (complete == log.start.index) return complete;
  const Offset expired = expired_below(log, without_needs(rule, is_full), rule.wall_ms);
  Index end = log.start.index;
  std::uint64_t unneeded_bytes = 0, doubtful_bytes = 0, command_bytes = 0;
  for (const Segment& segment : log.segments) {
    const EntrySpan span = span_of(segment, expired);
    if (segment.last > complete || (!span.has_expired && !is_full)) break;
    const RecordFilter::Needed needed = rule.holding.filter->needed_in(span);
    command_bytes += segment.command_bytes;
    if (needed.count != 0 && !may_be_wasteful(segment, needed)) continue;
    (needed.count == 0 ? unneeded_bytes : doubtful_bytes) += segment.bytes;
    end = segment.last;
  }
  const std::uint64_t wasted_bytes = unneeded_bytes + doubtful_bytes;
  if (is_full && std::max(wasted_bytes, command_bytes) >= worth_holding_bytes(options, rule.state_bytes))
    return complete;
  const bool is_worth_it = unneeded_bytes > 0 || wasted_bytes >= kWastedSegmentsMax * segment_bytes_of(log);
  return is_worth_it && wasted_bytes >= rule.state_bytes ? end : log.start.index;
}

bool Store::has_many_spent_commands(LogId log_id, std::uint64_t state_bytes) const {
  const Log& log = parts_->find(log_id);
  const std::uint64_t bytes = log.size_bytes(Counted::kAll) - log.size_bytes(Counted::kWithoutCommands);
  // The tail, the open segment and the complete ones may each have a share that is not worth a move.
  return bytes >= 4 * worth_holding_bytes(parts_->options, state_bytes);
}

void Store::hold(LogId log_id, Index up_to) {
  parts_->hold(parts_->find(log_id), up_to);
}

void StoreParts::hold(Log& log, Index up_to) {
  const Index end = last_complete(log, up_to);
  if (log.damage || log.cleaning || log.is_fetching() || end == log.start.index) return;
  const auto behind = std::ranges::upper_bound(log.segments, end, {}, &Segment::last);
  std::vector<Segment>& held = log.held.edit().segments;
  held.insert(held.end(), log.segments.begin(), behind);
  log.segments.erase(log.segments.begin(), behind);
  move_start(log, {end, *log.term_at(end), held.back().next_offset});
  flush_soon();
}

std::unique_ptr<SegmentWriter> StoreParts::new_held_writer(LogId log_id) {
  return std::make_unique<SegmentWriter>(rewriting, find(log_id), empty_held_segment(++last_held_number));
}

void StoreParts::replace_held(Log& log, Index first, Index last, const Segment* made) {
  const auto is_replaced = [&](const Segment& one) { return one.first() >= first && one.last <= last; };
  std::vector<Segment> gone = log.take_held(is_replaced);
  if (made != nullptr) {
    std::vector<Segment>& held = log.held.edit().segments;
    held.insert(std::ranges::lower_bound(held, made->last, {}, &Segment::last), *made);
  }
  held_changed(log, std::move(gone));
}

void StoreParts::held_changed(Log& log, std::vector<Segment> gone) {
  if (!gone.empty()) eraser.note_deletion();
  const bool are_fetched = !gone.empty() && gone.front().last > log.start.index;
  stage_state(log);
  after_flush(
      [this, id = log.id, epoch = log.epoch, gone = std::move(gone), left = log.kept_ranges(), are_fetched] {
        const auto it = logs.find(id);
        if (it == logs.end() || it->second->epoch != epoch) return;  // a later step removes them all
        // A salvage trusts a fetched file. So a power loss must not bring one back without those before it.
        for (const Segment& segment : gone | std::views::reverse) {
          segments.remove_files(id, segment);
          const std::string folder = segments.folder_of(id);
          if (const auto synced = are_fetched ? disk.sync_dir(folder) : env::DiskResult<void>();
              !synced && synced.error() != env::DiskError::kNotFound)
            disk_fatal("sync the folder", folder, synced.error());
        }
        kept.release(id, left, true);
      });
  flush_soon();
}

bool Store::clean_held(LogId log_id, const HoldRule& rule, HeldDone done) {
  Log& log = parts_->find(log_id);
  if (log.damage || log.cleaning || log.held->segments.empty()) return false;
  const bool is_full = parts_->is_nearly_full;
  HeldOutlook outlook{.needed = {},
                      .expired_below = std::min(expired_below(log_id, rule), rule.retention.agreed_or_all()),
                      // A large copy may not fit on a nearly full disk.
                      .segment_bytes = parts_->segment_bytes_of(log) / (is_full ? 4 : 1),
                      .steady_ms = parts_->clock.monotonic_us() / 1000,
                      .patience_ms = is_full ? 0 : parts_->options.retention_rest_ms / 4,
                      .wants_aborted_gone = rule.holding.wants_aborted_gone};
  const Index at_start = file_at_start(log, rule.retention);
  std::vector<Segment> gone = log.take_held([&](const Segment& segment) {
    if (segment.last > rule.applied) return false;
    const RecordFilter::Needed needed =
        rule.holding.filter->needed_in(span_of(segment, outlook.expired_below));
    const bool stays = needed.count != 0 || segment.first() == at_start;
    if (stays) outlook.needed.push_back(needed);
    return !stays;
  });
  if (!gone.empty()) parts_->held_changed(log, std::move(gone));
  if (parts_->closed || parts_->compactor.works_on(log_id)) return false;
  if (rule.compaction) outlook.deletions_stay_ms = rule.compaction->deletions_stay_ms;
  outlook.wall_ms = rule.wall_ms;
  const HeldCleaner::Expiry expiry{outlook.expired_below, without_needs(rule, is_full), rule.wall_ms};
  parts_->find_overdue(log, expiry.retention, rule.holding, outlook);
  parts_->await_agreement(log, rule, outlook);
  const auto step = plan_held_step(log, outlook);
  if (!step) return false;
  if (parts_->cleaner.active()) return true;
  parts_->cleaner.start(log, *step, expiry, rule.holding.filter, std::move(done));
  return false;
}

// A log expires from its front, so no record behind the first segment with a live one is overdue.
void StoreParts::find_overdue(Log& log, const Retention& unneeded, const Holding& holding,
                              HeldOutlook& outlook) {
  outlook.overdue_after_ms = overdue_after_ms(unneeded);
  if (outlook.overdue_after_ms < 0 || cleaner.rests_from_erasing()) return;
  const auto may_have_values = [&](const Segment& segment) {
    return segment.command_bytes > 0 && holding.filter->keeps_values();
  };
  // A file without records has no date.
  const auto is_due = [&](Segment& segment, std::int64_t wall_ms) {
    return (segment.max_timestamp < 0 && may_have_values(segment)) ||
           is_overdue(log, segment, unneeded, wall_ms);
  };
  // A backlog would be copied whole for a few finished jobs. So it waits longer, for its first copy and for each further one.
  const auto is_daily_due = [&](Segment& segment) {
    const std::int64_t longer_ms = kDailyErasureMs - outlook.overdue_after_ms;
    if (longer_ms <= 0) return true;
    const auto known = log.held->measures.find(segment.first());
    const auto erased_ms = known == log.held->measures.end() ? std::nullopt : known->second.erased_ms;
    return (!erased_ms || outlook.steady_ms - *erased_ms >= kDailyErasureMs) &&
           is_due(segment, outlook.wall_ms - longer_ms);
  };
  for (std::size_t i = 0; i < outlook.needed.size(); ++i) {
    Segment& segment = log.held.edit().segments[i];
    const bool has_expired = segment.next_offset <= outlook.expired_below;
    const bool is_whole = outlook.needed[i].is_whole && !may_have_values(segment);
    const bool stays = has_expired && (is_whole || (holding.erases_daily && !is_daily_due(segment)));
    if (!stays && is_due(segment, outlook.wall_ms)) outlook.overdue.push_back(i);
    if (!has_expired) break;
  }
}

// A file is not read for its overdue records if it goes whole once the other replicas agree.
void StoreParts::await_agreement(Log& log, const HoldRule& rule, HeldOutlook& outlook) const {
  if (!rule.retention.agreed_below || log.held->segments.empty()) return;
  outlook.unagreed_from = *rule.retention.agreed_below;
  outlook.unagreed_to = expired_in_held(log, rule);
  std::erase_if(outlook.overdue, [&](std::size_t i) {
    const Offset end = log.held->segments[i].next_offset;
    return end > outlook.unagreed_from && end <= outlook.unagreed_to;
  });
}

Offset Store::expired_below(LogId log_id, const HoldRule& rule) const {
  return parts_->expired_below(parts_->find(log_id), without_needs(rule, parts_->is_nearly_full),
                               rule.wall_ms);
}

bool Store::is_cleaning_held() const {
  return parts_->cleaner.active();
}

bool Store::is_cleaning_held(LogId log_id) const {
  return parts_->cleaner.works_on(log_id);
}

bool Store::has_held(LogId log_id) const {
  return !parts_->find(log_id).held->segments.empty();
}

LogStart Store::held_start(LogId log_id) const {
  const Log& log = parts_->find(log_id);
  const bool has_none = log.held->segments.empty() || log.held->segments.front().first() > log.start.index;
  return has_none ? log.start : log.held->segments.front().prev;
}

}  // namespace kontiki::storage
