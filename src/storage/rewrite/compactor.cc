#include "storage/rewrite/compactor.h"

#include "storage/codec.h"

#include <algorithm>
#include <utility>

namespace kontiki::storage {
namespace {

// A compaction without pauses slows down all flushes. On some machines its new memory alone does that.
// So it pauses after each burst, and handles 8 MiB a second. It does not pause if the log grows faster.
constexpr std::uint64_t kBurstBytes = 2u << 20;
constexpr std::int64_t kPauseUs = 250'000;
constexpr std::uint64_t kBytesPerWrittenByte = 6;
constexpr std::int64_t kUnreadyUs = 10'000;

// Visits the held segments below the log's start, and then its own, until `visit` returns false.
void visit_segments(const Log& log, const auto& visit) {
  for (const Segment& segment : log.held->segments)
    if (segment.last <= log.start.index && !visit(segment)) return;
  for (const Segment& segment : log.segments)
    if (!visit(segment)) return;
}

}  // namespace

Index Compactor::end_of(const Log& log, const CompactionReach& reach) {
  Index end;
  visit_segments(log, [&](const Segment& segment) {
    const bool is_complete = segment.sealed && segment.last <= log.durable.last.index;
    // The SegmentRepair copies a damaged segment first.
    if (segment.damage != nullptr || (reach.is_only_held && segment.last > log.start.index)) return false;
    if (!is_complete || segment.max_timestamp > reach.newest_ms || segment.next_offset > reach.below)
      return false;
    end = segment.last;
    return true;
  });
  return end;
}

const Segment* Compactor::first_dirty(const Log& log) {
  const Segment* dirty = nullptr;
  visit_segments(log, [&](const Segment& segment) {
    if (!segment.is_clean()) dirty = &segment;
    return dirty == nullptr;
  });
  return dirty;
}

CompactionShare Compactor::share(const Log& log, const CompactionReach& reach) const {
  CompactionShare share;
  const Index end = end_of(log, reach);
  Index clean_to;
  bool has_left_out = false;
  visit_segments(log, [&](const Segment& segment) {
    if (segment.last > end) return false;
    // One without records has nothing to lose, and replaces nothing. If it were reason enough to compact the
    // log, that could end with a deletion that is over, and a reader would wait for what comes after it.
    if (segment.next_offset == segment.prev.next_offset) return true;
    if (!segment.is_clean() && share.dirty_since_ms < 0)
      share.dirty_since_ms = segment.first_timestamp >= 0 ? segment.first_timestamp : segment.max_timestamp;
    (segment.is_clean() ? share.clean_bytes : share.dirty_bytes) += segment.bytes;
    if (!segment.is_clean()) return true;
    clean_to = segment.last;
    has_left_out |= segment.has_gaps() && segment.compacted_ms == Segment::kNever;
    share.deletions_since_ms =
        std::min(share.deletions_since_ms.value_or(Segment::kNever), segment.clean_since_ms());
    return true;
  });
  if (const auto& last = log.held->last_compaction; last && last->to >= clean_to) {
    share.deletions_since_ms = last->deletions_since_ms;
    share.read_ms = last->at_ms;
  }
  // Only a compaction finds the batch that an earlier one has left out. So such a log is read once after each start.
  if (has_left_out && !log.held->last_compaction) share.dirty_bytes += std::exchange(share.clean_bytes, 0);
  return share;
}

void Compactor::start(Log& log, const CompactionReach& reach, std::int64_t wall_ms,
                      std::unique_ptr<Compaction> compaction, std::shared_ptr<const RecordFilter> filter,
                      CompactionDone done) {
  CHECK(!active(), "one log at a time");
  run_ = std::make_unique<Run>(Run{.log_id = log.id,
                                   .epoch = log.epoch,
                                   .to = end_of(log, reach),
                                   .wall_ms = wall_ms,
                                   .compaction = std::move(compaction),
                                   .filter = std::move(filter),
                                   .done = std::move(done),
                                   .scan = PacedScan(parts_, PacedScan::Purpose::kCleaning)});
  parts_.executor.post(run_->scan.guarded([this] { step(); }));
}

Log* Compactor::log_of(const Run& run) const {
  const auto it = parts_.logs.find(run.log_id);
  if (it == parts_.logs.end() || it->second->epoch != run.epoch) return nullptr;
  return it->second->damage || it->second->cleaning ? nullptr : it->second.get();
}

// False if the segment was replaced or held since the run came to it.
bool Compactor::is_source(const Run& run, const Log& log, const Segment& segment) {
  return run.source.last != Index(0) && segment.is_same_file(run.source) &&
         run.is_source_held == (segment.last <= log.start.index);
}

// Returns the segment of the next entry, or the following segment if retention has removed it. Null at the end.
Segment* Compactor::come_to_segment(Run& run, Log& log) const {
  const Index reached = run.scan.place().index;
  const Index next = run.is_noting ? std::max(reached, run.noted_to + 1) : reached;
  Segment* at = log.segment_from(next);
  while (run.is_noting && at != nullptr && at->is_clean()) at = log.segment_from(at->last + 1);
  const Index end = run.is_noting ? run.to : run.noted_to;
  if (at == nullptr || at->first() > end) return nullptr;
  if (!is_source(run, log, *at)) {
    run.source = *at;
    run.is_source_held = at->last <= log.start.index;
    run.scan.begin(at->first());
    drop_copy(run);
    run.wants_copy = !run.is_noting && !at->is_clean() && at->last <= run.noted_to;
  }
  return at;
}

// At the end of either half of a round. False if it was the last one.
bool Compactor::turn_back(Run& run) {
  if (run.is_noting && !std::exchange(run.is_full, false)) run.noted_to = run.to;
  if (!run.is_noting && (run.noted_to >= run.to || run.has_cleaned)) return false;
  if (!run.is_noting) run.compaction->next_round();
  run.is_noting = !run.is_noting;
  run.source = {};
  run.scan.begin(Index(0));
  drop_copy(run);
  return true;
}

void Compactor::step() {
  Run& run = *run_;
  Log* log = log_of(run);
  if (log == nullptr) return stop();
  if (!run.compaction->is_ready()) return run.scan.schedule({.us_min = kUnreadyUs}, [this] { step(); });
  Segment* segment = run.is_full ? nullptr : come_to_segment(run, *log);
  if (segment == nullptr) {
    if (turn_back(run)) return rest();
    if (Held* held = log->held.find())
      held->last_compaction = {run.noted_to, run.wall_ms, run.compaction->deletions_since_ms()};
    return end({});
  }
  if (std::exchange(run.wants_copy, false)) return begin_copy(run, *log, *segment);
  read_some(run, *log, *segment);
}

void Compactor::rest() {
  run_->scan.schedule({.us_min = pause_us()}, [this] { step(); });
}

std::int64_t Compactor::pause_us() {
  if (burst_bytes_ < kBurstBytes) return 0;
  const std::uint64_t all_written = hooks_.written_bytes();
  const std::uint64_t written = all_written - std::exchange(written_bytes_, all_written);
  const std::uint64_t unpaid = burst_bytes_ - std::min(burst_bytes_, kBytesPerWrittenByte * written);
  return static_cast<std::int64_t>(unpaid) * kPauseUs /
         static_cast<std::int64_t>(std::exchange(burst_bytes_, 0));
}

void Compactor::read_some(Run& run, const Log& log, const Segment& segment) {
  const auto visit = [&](const EntryHeader& header, const Slice& payload) {
    burst_bytes_ += kSegmentEntryBytes + payload.size();
    return take(run, segment, {header, payload});
  };
  if (auto read = run.scan.read(log, segment, visit); !read) return end(std::move(read));
  if (run.copy == nullptr) return rest();
  if (auto written = run.copy->write(); !written) return end(std::move(written));
  if (run.scan.place().index > segment.last) return finish_copy(run, segment);
  if (run.copy->wants_sync()) return run.copy->sync(then(&Compactor::step));
  rest();
}

// False if no more can be noted, or the segment has to be copied for it, from its beginning.
bool Compactor::take(Run& run, const Segment& segment, const Entry& entry) {
  const bool is_data = entry.header.kind == EntryKind::kData;
  if (run.is_noting) {
    if (entry.header.index <= run.noted_to) return true;
    if (is_data) run.is_full = !run.compaction->note(entry);
    if (!run.is_full) run.noted_to = entry.header.index;
    return !run.is_full;
  }
  std::optional<std::int64_t> compacted_ms;
  if (segment.compacted_ms > 0) compacted_ms = segment.compacted_ms;
  const auto left = is_data ? run.compaction->reduce(entry, compacted_ms) : std::nullopt;
  if (run.copy != nullptr) {
    add_to_copy(run, {entry.header, left.value_or(entry.payload)});
  } else if (left) {
    run.wants_copy = true;
    return false;
  }
  return true;
}

void Compactor::add_to_copy(Run& run, const Entry& entry) {
  if (run.is_source_held && run.filter != nullptr &&
      !run.filter->sift(entry, false)
           .stays(entry.header, run.source.prev.next_offset, run.source.next_offset)) {
    if (entry.header.index == run.source.first() && run.filter->keeps_start())
      run.copy->add(placeholder_behind(run.source.prev).header, {});
    return;
  }
  run.copy->add(entry.header, entry.payload);
  burst_bytes_ += kSegmentEntryBytes + entry.payload.size();
}

void Compactor::begin_copy(Run& run, const Log& log, const Segment& segment) {
  if (!has_room_for_copy(parts_, log.id, segment.bytes))
    return end(unexpected(
        io_error("write", parts_.segments.copy_path_of(log.id, segment.first()), env::DiskError::kNoSpace)));
  run.scan.begin(segment.first());
  run.copy = run.is_source_held ? hooks_.new_held_writer(log.id)
                                : std::make_unique<SegmentWriter>(parts_, log, empty_copy_of(segment));
  rest();
}

void Compactor::finish_copy(Run& run, const Segment& original) {
  const bool gets_clean = !original.is_clean() && original.last <= run.noted_to;
  std::int64_t compacted_ms =
      original.is_clean() || original.has_gaps() ? original.compacted_ms : Segment::kDirty;
  if (gets_clean) compacted_ms = run.compaction->is_thorough() ? run.wall_ms : 0;
  if (run.is_source_held) {
    if (run.copy->is_empty()) return put_in_place();
    if (compacted_ms == 0 && (gets_clean || original.is_clean())) compacted_ms = Segment::kNever;
    return run.copy->finish(compacted_ms, then(&Compactor::put_in_place));
  }
  run.copy->finish(compacted_ms, then(&Compactor::await_state));
}

// A state in the write-ahead log that counts on the segment's length, as its log's newest, must not be the
// newest durable one any more.
void Compactor::await_state() {
  env::Task swap = run_->scan.guarded([this] { put_in_place(); });
  // A task of its own, as others wait for the same flush.
  hooks_.when_durable([this, swap = std::move(swap)]() mutable { parts_.executor.post(std::move(swap)); });
}

void Compactor::put_in_place() {
  Run& run = *run_;
  Log* log = log_of(run);
  if (log == nullptr) return stop();
  Segment* segment = log->segment_from(run.source.first());
  if (segment == nullptr || !is_source(run, *log, *segment)) {
    // Retention has taken the segment, or it is read once more as what it has become.
    run.scan.begin(std::exchange(run.source, {}).first());
    drop_copy(run);
    return rest();
  }
  const auto copy = std::exchange(run.copy, nullptr);
  run.has_cleaned |= !segment->is_clean() && copy->segment().is_clean();
  if (run.is_source_held) {
    hooks_.replace_held(*log, segment->first(), segment->last, copy->is_empty() ? nullptr : &copy->segment());
  } else {
    parts_.segments.replace(*log, *segment, copy->segment(), copy->indexer());
    hooks_.release_kept(*log);
  }
  step();
}

// The segment stays as it is.
void Compactor::drop_copy(Run& run) {
  if (const auto copy = std::exchange(run.copy, nullptr)) copy->abandon();
}

HeldDone Compactor::then(void (Compactor::*next)()) {
  return [this, next](Result<void, Error> result) { result ? (this->*next)() : end(std::move(result)); };
}

void Compactor::end_early(LogId log_id) {
  if (works_on(log_id)) end({});
}

void Compactor::end(Result<void, Error> result) {
  const auto run = std::exchange(run_, nullptr);
  drop_copy(*run);
  run->done(std::move(result));
}

}  // namespace kontiki::storage
