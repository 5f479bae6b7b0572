// SegmentRepair: replaces a damaged segment by a copy, in the steps of a compaction (docs/format/segment.md). The old file stays
// until the copy is complete and durable, so no sound entry is ever at risk.
#include "base/log.h"
#include "storage/codec.h"
#include "storage/repair/segment_repair.h"
#include "storage/store_parts.h"

#include <algorithm>

namespace kontiki::storage {
namespace {

constexpr std::uint64_t kStreamedPatchBytes = 4u << 20;
constexpr std::int64_t kRewriteRetryUs = 5'000'000;

}  // namespace

SegmentRepair::Rewrite::Rewrite(const Target& of, const Segment& original, const RewriteParts& parts)
    : target(of),
      scan(parts, PacedScan::Purpose::kRepair),
      counted(empty_copy_of(original)),
      indexer(counted, parts.options.index_interval_bytes, original.prev.term) {
  scan.begin(original.first());
}

bool SegmentRepair::begin_rewrite() {
  for (const Key& key : std::vector(damaged_.begin(), damaged_.end())) {
    const SegmentDamage* damage = damage_at(key);
    if (damage != nullptr && is_ready(key, *damage) && begin_rewrite(find(key.first, key.second)))
      return true;
  }
  return false;
}

// With more damage than fits into memory, the copy begins early and takes the further entries as they come.
bool SegmentRepair::is_ready(const Key& key, const SegmentDamage& damage) const {
  if (store_.clock.monotonic_us() < damage.retry_us) return false;
  for (const auto& [last, gap] : damage.gaps)
    if (const auto missing = missing_in(key, gap, damage, Index(0)))
      return damage.patch_bytes >= kStreamedPatchBytes && missing->first > damage.patches.rbegin()->first;
  return true;
}

bool SegmentRepair::begin_rewrite(const Found& found) {
  Segment& segment = *found.segment;
  SegmentDamage& damage = *segment.damage;
  const Target target = target_of(found);
  const bool copies = !damage.gaps.empty() || damage.remedy == Remedy::kCopy;
  if (copies) {
    Unsynced unsynced;  // only the index is written, which can be made anew
    const bool has_room = has_room_for_copy(store_.rewriting, found.log->id, segment.bytes) &&
                          (segment.sealed || store_.segments.seal(*found.log, unsynced));
    if (std::exchange(damage.lacks_room, !has_room) == has_room) note_change(target.key);
    if (!has_room || segment.last > found.log->durable.last.index) return false;
  }
  // A compaction may take hours. The next one ends before the damaged segment.
  store_.compactor.end_early(found.log->id);
  rewrite_ = std::make_unique<Rewrite>(target, segment, store_.rewriting);
  if (copies)
    rewrite_->copy = target.is_held ? store_.new_held_writer(found.log->id)
                                    : std::make_unique<SegmentWriter>(store_.rewriting, *found.log,
                                                                      empty_copy_of(segment));
  return true;
}

bool SegmentRepair::rewrite_some() {
  Rewrite& rewrite = *rewrite_;
  const Found found = find(rewrite.target);
  const bool copies = rewrite.copy != nullptr;
  const SegmentDamage* damage = found.segment == nullptr ? nullptr : found.segment->damage.get();
  if (damage == nullptr || (!copies && (!damage->gaps.empty() || damage->remedy == Remedy::kCopy))) {
    give_up();
    return true;
  }
  if (rewrite.is_waiting || rewrite.stuck_since_us) return false;

  const Index before = rewrite.scan.place().index;
  const auto read = read_some(found);
  const Index next = rewrite.scan.place().index;
  if (auto written = copies ? rewrite.copy->write() : Result<void, Error>(); !written) {
    give_up(std::move(written.error()));
    return true;
  }
  if (damage->patch_bytes >= kStreamedPatchBytes) {
    found.segment->damage->drop_patches(Index(0), next);
    if (damage->patch_bytes < kStreamedPatchBytes) note_change(rewrite.target.key);
  }
  if (next > found.segment->last) return finish_rewrite(found);
  if (copies && rewrite.copy->wants_sync()) {
    rewrite.is_waiting = true;
    rewrite.copy->sync(then(&SegmentRepair::end_wait));
    return false;
  }
  if (read && (next > before || rewrite.scan.needs_load())) {
    rewrite.is_waiting = true;
    rewrite.scan.schedule({.per_work = 0}, [this] { end_wait(); });
    return false;
  }
  if (!read && !read.error().is_damage()) {
    give_up(read.error());
    return true;
  }
  if (read) suspect({.log_id = found.log->id, .from = next, .to = next});
  rewrite.stuck_since_us = store_.clock.monotonic_us();
  note_change(rewrite.target.key);
  return true;
}

Result<void, Error> SegmentRepair::read_some(const Found& found) {
  const auto visit = [&rewrite = *rewrite_](const EntryHeader& header, const Slice& payload) {
    if (rewrite.copy != nullptr)
      rewrite.copy->add(header, payload);
    else
      rewrite.indexer.add(header, payload.size(), rewrite.scan.place().entry_bytes);
    return true;
  };
  return rewrite_->scan.read(*found.log, *found.segment, visit);
}

void SegmentRepair::end_wait() {
  rewrite_->is_waiting = false;
  wake();
}

void SegmentRepair::resume_rewrite() {
  if (rewrite_ != nullptr) rewrite_->stuck_since_us.reset();
  wake();
}

bool SegmentRepair::finish_rewrite(const Found& found) {
  if (SegmentWriter* copy = rewrite_->copy.get()) {
    rewrite_->is_waiting = true;
    if (copy->is_empty())
      await_state();
    else
      copy->finish(copy->segment().compacted_ms, then(&SegmentRepair::await_state));
    return false;
  }
  if (auto written =
          store_.segments.replace_index(*found.log, *found.segment, rewrite_->counted, rewrite_->indexer);
      !written) {
    give_up(std::move(written.error()));
    return true;
  }
  found.segment->damage.reset();
  ++mended_count_;
  note_change(std::exchange(rewrite_, nullptr)->target.key);
  return true;
}

HeldDone SegmentRepair::then(void (SegmentRepair::*next)()) {
  return [this, next](Result<void, Error> result) {
    if (result) return (this->*next)();
    give_up(std::move(result.error()));
    wake();
  };
}

// A start must not find a state that takes the segment for one that still grows.
void SegmentRepair::await_state() {
  env::Task swap = rewrite_->scan.guarded([this] {
    put_in_place();
    wake();
  });
  store_.after_flush(
      [&executor = store_.executor, swap = std::move(swap)]() mutable { executor.post(std::move(swap)); });
  store_.flush_soon();
}

void SegmentRepair::put_in_place() {
  const auto [log, segment] = find(rewrite_->target);
  if (segment == nullptr) return give_up();
  const auto rewrite = std::exchange(rewrite_, nullptr);
  const SegmentWriter& copy = *rewrite->copy;
  if (rewrite->target.is_held) {
    store_.replace_held(*log, segment->first(), segment->last, copy.is_empty() ? nullptr : &copy.segment());
  } else {
    store_.segments.replace(*log, *segment, copy.segment(), copy.indexer());
    store_.held_changed(*log, {});  // its kept payloads are free
  }
  ++mended_count_;
  note_change(rewrite->target.key);
}

// The segment stays as it is.
void SegmentRepair::give_up(std::optional<Error> error) {
  const auto rewrite = std::exchange(rewrite_, nullptr);
  const Key& key = rewrite->target.key;
  if (rewrite->copy != nullptr) rewrite->copy->abandon();
  SegmentDamage* damage = damage_at(key);
  if (error && damage != nullptr) {
    log(LogLevel::kWarning, "{}. The repair of that segment is tried again", error->message);
    damage->retry_us = store_.clock.monotonic_us() + kRewriteRetryUs;
  }
  note_change(key);
}

}  // namespace kontiki::storage
