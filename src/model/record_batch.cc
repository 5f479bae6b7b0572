#include "model/record_batch.h"

#include "base/crc32c.h"
#include "model/batch_format.h"

#include <algorithm>
#include <bit>
#include <cstring>
#include <utility>
#include <vector>

namespace kontiki {

Result<RecordBatchView, BatchError> RecordBatchView::parse(Bytes bytes) {
  // An old message may be shorter than the header of a batch; both have the magic byte at the same place.
  const bool is_other =
      bytes.size() > batch_format::kMagicAt && static_cast<int>(bytes[batch_format::kMagicAt]) != 2;
  if (is_other) return unexpected(BatchError::kBadMagic);
  if (bytes.size() < kHeaderBytes) return unexpected(BatchError::kCut);
  const auto length = batch_format::load<std::int32_t>(bytes, batch_format::kLengthAt);
  if (length < static_cast<std::int32_t>(kHeaderBytes - batch_format::kLengthCovers))
    return unexpected(BatchError::kTooShort);
  const std::size_t size = static_cast<std::size_t>(length) + batch_format::kLengthCovers;
  if (size > bytes.size()) return unexpected(BatchError::kCut);
  return RecordBatchView(bytes.first(size));
}

Result<RecordBatchView, BatchError> RecordBatchView::validate(Bytes bytes) {
  std::optional<Times> times;
  return validate(bytes, times);
}

Result<RecordBatchView, BatchError> RecordBatchView::validate(Bytes bytes, std::optional<Times>& times) {
  times.reset();
  auto batch = parse(bytes);
  if (!batch) return batch;
  if (batch->size() != bytes.size()) return unexpected(BatchError::kTrailing);
  if (batch->crc() != batch->computed_crc()) return unexpected(BatchError::kBadCrc);
  if (batch->record_count() < 1 || batch->last_offset_delta() != batch->record_count() - 1)
    return unexpected(BatchError::kBadCount);
  if (batch->codec() > Codec::kZstd) return unexpected(BatchError::kBadCodec);
  if (batch->codec() != Codec::kNone) return batch;
  batch_format::RecordReader in(batch->records());
  const std::int64_t base = batch->base_timestamp();
  const std::int32_t count = batch->record_count();
  Times seen{.oldest = INT64_MAX, .newest = INT64_MIN};
  for (std::int32_t place = 0; place < count; ++place) {
    Record record;
    if (!batch_format::read_whole_record(in, base, record) || record.offset_delta != place)
      return unexpected(BatchError::kBadRecords);
    if (record.timestamp != -1)
      seen = {std::min(seen.oldest, record.timestamp), std::max(seen.newest, record.timestamp)};
  }
  if (!in.at_end()) return unexpected(BatchError::kBadRecords);
  if (seen.oldest <= seen.newest) times = seen;
  return batch;
}

Offset RecordBatchView::base_offset() const {
  return Offset(batch_format::load<std::int64_t>(bytes_, batch_format::kBaseOffsetAt));
}
std::int32_t RecordBatchView::leader_epoch() const {
  return batch_format::load<std::int32_t>(bytes_, batch_format::kLeaderEpochAt);
}
std::uint32_t RecordBatchView::crc() const {
  return batch_format::load<std::uint32_t>(bytes_, batch_format::kCrcAt);
}
std::int16_t RecordBatchView::attributes() const {
  return batch_format::load<std::int16_t>(bytes_, batch_format::kAttributesAt);
}
std::int32_t RecordBatchView::last_offset_delta() const {
  return batch_format::load<std::int32_t>(bytes_, batch_format::kLastOffsetDeltaAt);
}
std::int64_t RecordBatchView::base_timestamp() const {
  return batch_format::load<std::int64_t>(bytes_, batch_format::kBaseTimestampAt);
}
std::int64_t RecordBatchView::max_timestamp() const {
  return batch_format::load<std::int64_t>(bytes_, batch_format::kMaxTimestampAt);
}
ProducerId RecordBatchView::producer_id() const {
  return ProducerId(batch_format::load<std::int64_t>(bytes_, batch_format::kProducerIdAt));
}
std::int16_t RecordBatchView::producer_epoch() const {
  return batch_format::load<std::int16_t>(bytes_, batch_format::kProducerEpochAt);
}
std::int32_t RecordBatchView::base_sequence() const {
  return batch_format::load<std::int32_t>(bytes_, batch_format::kBaseSequenceAt);
}
std::int32_t RecordBatchView::record_count() const {
  return batch_format::load<std::int32_t>(bytes_, batch_format::kRecordCountAt);
}
std::uint32_t RecordBatchView::computed_crc() const {
  return crc32c(bytes_.subspan(batch_format::kAttributesAt));
}

bool RecordBatchView::for_each(Bytes records, const std::function<bool(const Record&)>& visit) const {
  batch_format::RecordReader in(records);
  const std::int64_t base = base_timestamp();
  Record record;
  for (std::int32_t left = record_count(); left > 0; --left) {
    if (!batch_format::read_whole_record(in, base, record)) return false;
    if (!visit(record)) return true;
  }
  return in.at_end();
}

Slice empty_batch(Offset base_offset, std::uint32_t offset_count, std::int32_t leader_epoch) {
  const RecordToBuild record{.key = std::nullopt, .value = std::nullopt, .timestamp_ms = -1};
  Slice one = build_batch(std::span(&record, 1));
  batch_format::store(one.writable(), batch_format::kLastOffsetDeltaAt,
                      static_cast<std::int32_t>(offset_count - 1));
  stamp(one.writable(), base_offset, leader_epoch);
  return with_records(*RecordBatchView::parse(one.bytes()), {}, 0, Codec::kNone);
}

Slice with_records(const RecordBatchView& batch, Bytes records, std::int32_t count, Codec codec) {
  constexpr int kCodecBits = 7;
  Buffer buffer(RecordBatchView::kHeaderBytes + records.size());
  const std::span<std::byte> out = buffer.span();
  std::memcpy(out.data(), batch.bytes().data(), RecordBatchView::kHeaderBytes);
  if (!records.empty())
    std::memcpy(out.data() + RecordBatchView::kHeaderBytes, records.data(), records.size());
  batch_format::store(out, batch_format::kLengthAt,
                      static_cast<std::int32_t>(out.size() - batch_format::kLengthCovers));
  batch_format::store(
      out, batch_format::kAttributesAt,
      static_cast<std::int16_t>((batch.attributes() & ~kCodecBits) | static_cast<int>(codec)));
  batch_format::store(out, batch_format::kRecordCountAt, count);
  batch_format::store(out, batch_format::kCrcAt, crc32c(out.subspan(batch_format::kAttributesAt)));
  return Slice(buffer);
}

void stamp(std::span<std::byte> batch, Offset base_offset, std::int32_t leader_epoch) {
  CHECK(batch.size() >= RecordBatchView::kHeaderBytes);
  batch_format::store(batch, batch_format::kBaseOffsetAt, base_offset.value);
  batch_format::store(batch, batch_format::kLeaderEpochAt, leader_epoch);
}

void stamp_log_append_time(std::span<std::byte> batch, std::int64_t now_ms) {
  CHECK(batch.size() >= RecordBatchView::kHeaderBytes);
  batch_format::store(
      batch, batch_format::kAttributesAt,
      static_cast<std::int16_t>(batch_format::load<std::int16_t>(batch, batch_format::kAttributesAt) | 8));
  batch_format::store(batch, batch_format::kMaxTimestampAt, now_ms);
  batch_format::store(batch, batch_format::kCrcAt, crc32c(batch.subspan(batch_format::kAttributesAt)));
}

}  // namespace kontiki
