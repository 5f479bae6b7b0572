#include "storage/rewrite/held_cleaner.h"

#include "storage/codec.h"

#include <algorithm>
#include <utility>

namespace kontiki::storage {
namespace {

constexpr std::int64_t kNoRoomPauseMs = 2'000;
constexpr std::int64_t kFailedSiftPauseMs = 15'000;
constexpr std::int64_t kAbortsStayMs = 300'000;
constexpr std::uint64_t kErasedBytesPerUs = 8;

}  // namespace

void HeldCleaner::start(Log& log, const HeldStep& step, const Expiry& expiry,
                        std::shared_ptr<const RecordFilter> filter, HeldDone done) {
  CHECK(!active(), "one step at a time");
  run_ = std::make_unique<Run>(Run{.log_id = log.id,
                                   .epoch = log.epoch,
                                   .filter = std::move(filter),
                                   .done = std::move(done),
                                   .scan = PacedScan(parts_, PacedScan::Purpose::kCleaning),
                                   .expiry = expiry});
  Run& run = *run_;
  const auto sources = std::span(log.held->segments).subspan(step.first, step.count);
  const auto first_live =
      std::ranges::upper_bound(log.held->segments, expiry.below, {}, &Segment::next_offset);
  std::uint64_t bytes = 0;
  for (const Segment& segment : sources) {
    Source& source = run.sources.emplace_back(Source{segment.file(), span_of(segment, expiry.below)});
    source.is_cut =
        expiry.retention.segment_ms >= 0 && &segment == std::to_address(first_live) &&
        expiry.retention.has_expired(segment.first_timestamp, source.span.from + 1, expiry.wall_ms);
    source.needed = run.filter->needed_in(source.watched()).count;
    bytes += segment.bytes;
  }
  if (std::ranges::all_of(sources, &Segment::is_clean))
    run.clean_since_ms = std::ranges::max(sources, {}, &Segment::clean_since_ms).clean_since_ms();
  if (step.erases)
    erases_from_us_ = parts_.clock.monotonic_us() + static_cast<std::int64_t>(bytes / kErasedBytesPerUs);
  run.span = span_of(sources.back(), expiry.below);
  run.span.first = sources.front().first();
  run.span.from = sources.front().prev.next_offset;
  run.needed = run.filter->needed_in(run.span).count;
  run.scan.begin(run.span.first);
  run.copy_bytes = step.copy_bytes;
  run.erases = step.erases;
  if (step.copies) run.copy = hooks_.new_writer(log.id);
  rest();
}

Log* HeldCleaner::log_or_end() {
  const auto it = parts_.logs.find(run_->log_id);
  if (it == parts_.logs.end() || it->second->epoch != run_->epoch) {
    if (run_->copy != nullptr) run_->copy->abandon();
    stop();
    return nullptr;
  }
  Log& log = *it->second;
  if (std::ranges::all_of(run_->sources,
                          [&](const Source& one) { return log.find_held(one.file) != nullptr; }))
    return &log;
  end({});
  return nullptr;
}

// On a full disk the cleaner takes half of the shard's time.
void HeldCleaner::rest() {
  PacedScan::Rest pace;
  if (hooks_.is_nearly_full()) pace.per_work = 1;
  run_->scan.schedule(pace, [this] { step(); });
}

HeldDone HeldCleaner::then(void (HeldCleaner::*next)()) {
  return [this, next](Result<void, Error> result) {
    if (!result) return end(std::move(result));
    (this->*next)();
  };
}

void HeldCleaner::step() {
  Log* log = log_or_end();
  if (log == nullptr) return;
  Run& run = *run_;
  if (run.source == run.sources.size()) return finish(run, *log);
  if (run.copy != nullptr && run.scan.place().index == run.span.first &&
      !has_room_for_copy(parts_, log->id, run.copy_bytes))
    return end(unexpected(io_error("write", parts_.segments.folder_of(log->id), env::DiskError::kNoSpace)));
  const Segment& segment = *log->find_held(run.sources[run.source].file);
  if (const auto read = read_some(run, *log, segment); !read) return end(read);
  if (const auto written = run.copy != nullptr ? run.copy->write() : Result<void, Error>(); !written)
    return end(written);
  if (run.scan.place().index > segment.last) {
    if (++run.source < run.sources.size()) run.scan.begin(run.sources[run.source].file.first);
  } else if (run.scan.place().position >= segment.bytes) {
    return end(unexpected(damaged(parts_.segments.path_of(log->id, segment), segment.bytes,
                                  "the segment ends before its last entry")));
  }
  if (run.copy != nullptr && run.copy->wants_sync()) return run.copy->sync(then(&HeldCleaner::step));
  rest();
}

// Records without a timestamp are as old as the next one that has one. That is known only of the segment's first.
bool HeldCleaner::has_expired(Run& run, const EntryHeader& header) {
  const Source& source = run.sources[run.source];
  if (!source.is_cut) return source.span.has_expired;
  if (run.has_seen_live || header.kind != EntryKind::kData) return false;
  run.has_seen_dated |= header.max_timestamp >= 0;
  run.has_seen_live =
      run.has_seen_dated &&
      !run.expiry.retention.has_expired(header.max_timestamp, header.next_offset(), run.expiry.wall_ms);
  if (run.has_seen_live) return false;
  run.expired_to = header.next_offset();
  run.expired_newest_ms = std::max(run.expired_newest_ms, header.max_timestamp);
  // A measure tells what the other replicas have to agree to.
  return run.copy == nullptr || run.expired_to <= run.expiry.retention.agreed_or_all();
}

Result<void, Error> HeldCleaner::read_some(Run& run, const Log& log, const Segment& segment) {
  const auto visit = [&](const EntryHeader& header, const Slice& payload) {
    const bool is_expired = has_expired(run, header);
    RecordFilter::Left left = run.filter->sift({header, payload}, is_expired);
    if (!left.stays(header, run.span.from, run.span.to)) left = {};
    const bool has_deleted = header.base_offset < run.expiry.retention.below;
    run.has_expired_records |= (is_expired || has_deleted) && header.kind == EntryKind::kData &&
                               (!left.payload || left.payload->data() != payload.data());
    if (is_expired && !left.payload && header.kind == EntryKind::kCommand && !run.has_expired_records)
      run.has_expired_records = run.filter->has_values({header, payload});
    if (!left.payload && header.index == run.span.first && run.filter->keeps_start()) {
      run.tally.add({.payload = Slice()});
      if (run.copy != nullptr) run.copy->add(placeholder_behind(segment.prev).header, {});
    }
    run.tally.add(left);
    run.may_have_aborts |= left.may_be_aborted;
    if (left.payload && run.copy != nullptr) run.copy->add(header, *left.payload);
    return true;
  };
  return run.scan.read(log, segment, visit);
}

HeldMeasure HeldCleaner::measure_of(const Run& run, std::uint64_t file_bytes) const {
  return {.live_bytes = kSegmentHeaderBytes + run.tally.live_bytes(),
          .is_wasteful = run.tally.is_wasteful(file_bytes),
          .had_expired = run.span.has_expired,
          .has_expired_records = run.has_expired_records,
          .needed = run.needed,
          .needed_min = run.needed - std::min(run.needed, run.tally.spare_records(file_bytes))};
}

void HeldCleaner::finish(Run& run, Log& log) {
  if (run.copy == nullptr) {
    HeldMeasure& measure = log.held.edit().measures[run.span.first];
    const std::optional<std::int64_t> erased_ms = measure.erased_ms;
    measure = measure_of(run, log.find_held(run.sources.front().file)->bytes);
    measure.erased_ms = run.has_expired_records ? erased_ms : parts_.clock.monotonic_us() / 1000;
    if (run.has_expired_records) {
      measure.expired_to = run.expired_to;
      measure.expired_newest_ms = run.expired_newest_ms;
    }
    return end({});
  }
  if (run.copy->is_empty()) return put_in_place();
  run.copy->finish(run.clean_since_ms.value_or(run.may_have_aborts ? Segment::kDirty : 0),
                   then(&HeldCleaner::put_in_place));
}

void HeldCleaner::put_in_place() {
  Log* log = log_or_end();
  if (log == nullptr) return;
  Run& run = *run_;
  // A group has begun or gone back meanwhile, and may have taken records that the copy lacks.
  const auto needs_more = [&](const Source& one) {
    return run.filter->needed_in(one.watched()).count > one.needed;
  };
  if (std::ranges::any_of(run.sources, needs_more)) {
    for (const Source& source : run.sources) log->held.edit().measures.erase(source.file.first);
    return end({});
  }
  const auto copy = std::exchange(run.copy, nullptr);
  const Segment& made = copy->segment();
  hooks_.replace(*log, run.span.first, run.span.last, copy->is_empty() ? nullptr : &made);
  if (!copy->is_empty()) {
    HeldMeasure& measure = log->held.edit().measures[made.first()];
    measure = measure_of(run, made.bytes);
    measure.has_expired_records = false;
    // A copy for another purpose may have kept expired records, for want of an agreement.
    if (run.erases || run.expired_to <= run.expiry.retention.agreed_or_all())
      measure.erased_ms = parts_.clock.monotonic_us() / 1000;
    measure.aborts_stay_until_ms = parts_.clock.monotonic_us() / 1000 + kAbortsStayMs;
  }
  end({});
}

void HeldCleaner::end(Result<void, Error> result) {
  const auto run = std::exchange(run_, nullptr);
  if (run->copy != nullptr) run->copy->abandon();
  const auto it = parts_.logs.find(run->log_id);
  if (it == parts_.logs.end() || it->second->epoch != run->epoch) return;
  // Only the segment that failed pauses, so its neighbours are cleaned without it.
  const HeldFile& failed = run->sources[std::min(run->source, run->sources.size() - 1)].file;
  if (!result && it->second->find_held(failed) != nullptr) {
    const bool lacks_room = result.error().code == ErrorCode::kNoSpace;
    it->second->held.edit().measures[failed.first].paused_until_ms =
        parts_.clock.monotonic_us() / 1000 + (lacks_room ? kNoRoomPauseMs : kFailedSiftPauseMs);
  }
  run->done(std::move(result));
}

}  // namespace kontiki::storage
