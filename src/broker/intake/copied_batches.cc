#include "broker/intake/copied_batches.h"

#include "base/limits.h"
#include "broker/intake/joining_jobs.h"
#include "broker/intake/redriven_steps.h"
#include "kafka/compression.h"
#include "model/copied_batch.h"
#include "model/marked_batch.h"
#include "partition/command.h"
#include "partition/moves.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <utility>

namespace kontiki::broker::intake {
namespace {

constexpr std::size_t kCopyStepBytes = 1u << 20;
constexpr std::size_t kCopyStepEntries = 1024;
constexpr std::int64_t kEmptyBatchOffsetsMax = std::int64_t{1} << 31;

Offset source_offset_behind(const RecordBatchView& batch) {
  return batch.base_offset() + std::int64_t{batch.last_offset_delta()} + 1;
}

// Compaction leaves batches with fewer records than offsets, which Produce refuses.
bool has_sound_header(const RecordBatchView& batch) {
  return batch.base_offset() >= Offset(0) && batch.base_offset() <= CopiedBatches::kOffsetMax &&
         batch.last_offset_delta() >= 0 && batch.record_count() >= 0 &&
         batch.record_count() - 1 <= batch.last_offset_delta() && batch.codec() <= Codec::kZstd;
}

}  // namespace

CopiedBatches::CopiedBatches(kafka::CopyRecordsRequest::Partition fetched, const Place& place)
    : fetched_(std::move(fetched)), place_(place) {
  std::ranges::sort(fetched_.aborted, std::greater(), &kafka::CopyRecordsRequest::Aborted::first_offset);
  const Offset start = std::max(Offset(fetched_.source_start), place.announced.start);
  if (start > kOffsetMax) {
    refuse(kafka::ErrorCode::kInvalidRecord,
           fmt::format("the source starts above offset {}", kOffsetMax.value));
    return;
  }
  if (!fetched_.records.empty() && Offset(fetched_.fetch_offset) > std::max(start, place.end)) {
    refuse(kafka::ErrorCode::kOffsetOutOfRange, "the fetch began behind the copy's end");
    return;
  }
  if (place.end > Offset(0))
    lost_offsets_ = std::max<std::int64_t>(start - std::max(place.end, place.announced.start), 0);
  // The source has no batch for these offsets, so no epoch of it can vouch for them.
  announce({start, start > place.end ? -1 : place.announced.epoch});
}

std::vector<multiraft::Proposal> CopiedBatches::next() {
  const std::size_t from_bytes = read_bytes_ + unpacked_bytes_;
  while (entries_.size() < kCopyStepEntries &&
         (entries_.empty() || read_bytes_ + unpacked_bytes_ - from_bytes < kCopyStepBytes)) {
    if (!batch_) batch_ = read_batch();
    if (!batch_) {
      // Only now, because the start may lie inside the first batch.
      if (!refusal_) empty_to_ = std::max(empty_to_, place_.announced.start);
      if (place_.end >= empty_to_) break;
      fill_once();
      continue;
    }
    const Offset behind = source_offset_behind(*batch_);
    if (behind <= std::max(place_.end, empty_to_)) {
      batch_.reset();
    } else if (batch_->leader_epoch() != place_.announced.epoch) {
      place_.end < empty_to_ ? fill_once() : announce({place_.announced.start, batch_->leader_epoch()});
    } else if (!is_wanted_) {
      empty_to_ = behind;
    } else {
      empty_to_ = std::max(empty_to_, batch_->base_offset());
      place_.end < empty_to_ ? fill_once() : add(*std::exchange(batch_, std::nullopt));
    }
  }
  return std::exchange(entries_, {});
}

std::optional<RecordBatchView> CopiedBatches::read_batch() {
  using enum kafka::ErrorCode;
  if (refusal_) return std::nullopt;
  const auto batch = RecordBatchView::parse(fetched_.records.bytes().subspan(read_bytes_));
  if (!batch && batch.error() == BatchError::kCut) return std::nullopt;
  if (!batch && batch.error() == BatchError::kBadMagic)
    refuse(kUnsupportedForMessageFormat, "a message of the source is damaged, or has an unknown format");
  else if (!batch || batch->crc() != batch->computed_crc())
    refuse(kCorruptMessage, "a batch of the source does not match its checksum");
  else if (!has_sound_header(*batch))
    refuse(kInvalidRecord, "a batch of the source has an impossible offset, count or codec");
  if (refusal_) return std::nullopt;
  read_bytes_ += batch->size();
  is_wanted_ = !is_aborted(*batch) && !batch->is_control() && batch->record_count() > 0;
  return *batch;
}

// As a consumer does it. Each batch of the answer has to pass here, also one that the copy has already.
bool CopiedBatches::is_aborted(const RecordBatchView& batch) {
  auto& aborted = fetched_.aborted;
  for (; !aborted.empty() && Offset(aborted.back().first_offset) < source_offset_behind(batch);
       aborted.pop_back())
    aborting_.insert(aborted.back().producer_id);
  if (is_abort_marker(batch)) aborting_.erase(batch.producer_id().value);
  return batch.is_transactional() && aborting_.contains(batch.producer_id().value);
}

void CopiedBatches::announce(const partition::FollowSource& follow) {
  if (std::exchange(place_.announced, follow) == follow) return;
  entries_.push_back({.kind = EntryKind::kCommand, .payload = partition::encode(follow)});
}

void CopiedBatches::fill_once() {
  const auto count = static_cast<std::uint32_t>(std::min(empty_to_ - place_.end, kEmptyBatchOffsetsMax));
  Slice empty = empty_batch(place_.end, count, place_.leader_epoch);
  announce_jobs(*RecordBatchView::parse(empty.bytes()), false);
  entries_.push_back({.payload = std::move(empty), .offset_count = count});
  place_.end = place_.end + std::int64_t{count};
  // Markers and compaction leave many short gaps, which the source counts too.
  constexpr std::uint32_t kNotedOffsetsMin = 1U << 24;
  if (count < kNotedOffsetsMin || place_.end <= place_.announced.start) return;
  partition::NoteGaps noted;
  noted.gaps.add({place_.end - std::int64_t{count}, place_.end});
  entries_.push_back({.kind = EntryKind::kCommand, .payload = partition::encode(noted)});
}

void CopiedBatches::add(const RecordBatchView& batch) {
  // Producer ids and the numbers of logs mean something else here. Queues only need to know that a batch was moved.
  const bool is_moved = partition::move_number(batch).has_value();
  ProducerStamp producer = is_moved ? partition::copied_move_stamp() : ProducerStamp{};
  if (has_restored_redrives(batch)) producer.epoch = kEpochOfRestoredRedrives;
  if (partition::is_scheduled_job(batch)) producer = partition::copied_schedule_stamp(batch);
  Slice stored = outside_transaction(batch, producer);
  if (batch.base_offset() < place_.end) {
    const auto records = batch.codec() == Codec::kNone
                             ? stored.sub(RecordBatchView::kHeaderBytes)
                             : kafka::decompress(batch.codec(), batch.records(), limits::kRequestBytesMax);
    const auto cut =
        records ? batch_from_offset(*RecordBatchView::parse(stored.bytes()), records->bytes(), place_.end)
                : std::nullopt;
    if (!cut) return refuse(kafka::ErrorCode::kInvalidRecord, "a batch of the source cannot be unpacked");
    const bool has_records = cut->size() > RecordBatchView::kHeaderBytes;
    stored = has_records ? kafka::compressed(*cut, batch.codec()) : *cut;
  }
  stamp(stored.writable(), place_.end, place_.leader_epoch);
  if (place_.takes_steps)
    entries_.append_range(redriven_steps(*RecordBatchView::parse(stored.bytes()), place_.queue));
  announce_jobs(*RecordBatchView::parse(stored.bytes()), is_moved);
  const std::int64_t date_ms = date_of(*RecordBatchView::parse(stored.bytes()), is_moved);
  const Offset behind = source_offset_behind(batch);
  entries_.push_back({.payload = std::move(stored),
                      .offset_count = static_cast<std::uint32_t>(behind - place_.end),
                      .max_timestamp = std::max<std::int64_t>(date_ms, -1)});
  place_.end = behind;
}

// A forced promotion then finds each copied member in its batch, although the source's facts come later.
void CopiedBatches::announce_jobs(const RecordBatchView& stored, bool is_moved) {
  if (place_.queue.empty()) return;
  JoiningJobs joining(place_.queue, place_.end, place_.now_ms, is_moved);
  const auto unpacked =
      kafka::unpack_each(stored, limits::kRequestBytesMax, [&](const RecordBatchView::Record& record) {
        joining.add(place_.end + std::int64_t{record.offset_delta}, joining.fields_of(record), record);
        return true;
      });
  if (stored.codec() != Codec::kNone) unpacked_bytes_ += unpacked.value_or(kCopyStepBytes);
  partition::JoinJobBatches join = std::move(joining).take();
  if (!unpacked) join.jobs.clear();
  place_.has_batches |= !join.jobs.empty();
  join.lacks_records =
      place_.has_batches && (!unpacked || stored.record_count() <= stored.last_offset_delta());
  if (join.lacks_records || !join.jobs.empty())
    entries_.push_back({.kind = EntryKind::kCommand, .payload = partition::encode(join)});
}

// The time by which the source finds and deletes the batch. Some clients get the header wrong, so the records count.
std::int64_t CopiedBatches::date_of(const RecordBatchView& batch, bool is_moved) {
  if (batch.is_log_append_time()) return batch.max_timestamp();
  std::int64_t newest_ms = -1;
  const auto unpacked =
      kafka::unpack_each(batch, limits::kRequestBytesMax, [&](const RecordBatchView::Record& record) {
        newest_ms = std::max(newest_ms, record.timestamp);
        return true;
      });
  if (batch.codec() != Codec::kNone) unpacked_bytes_ += unpacked.value_or(kCopyStepBytes);
  if (!unpacked) newest_ms = batch.max_timestamp();
  if (!is_moved) return newest_ms;
  // Versions before 0.4 leave the date of arrival out of the header. An earlier date would shorten the retention.
  return batch.max_timestamp() > newest_ms ? batch.max_timestamp() : std::max(newest_ms, place_.now_ms);
}

void CopiedBatches::refuse(kafka::ErrorCode error, std::string_view why) {
  refusal_ = Refusal{error, fmt::format("at offset {}, {}", std::max(place_.end, empty_to_).value, why)};
}

}  // namespace kontiki::broker::intake
