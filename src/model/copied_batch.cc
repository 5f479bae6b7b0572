#include "model/copied_batch.h"

#include "base/crc32c.h"
#include "model/batch_format.h"

#include <algorithm>
#include <vector>

namespace kontiki {

Slice outside_transaction(const RecordBatchView& batch, ProducerStamp producer) {
  Slice copy = Slice::copy_of(batch.bytes());
  const std::span<std::byte> out = copy.writable();
  batch_format::store(out, batch_format::kAttributesAt,
                      static_cast<std::int16_t>(batch.attributes() & ~kTransactionalBatch));
  batch_format::store(out, batch_format::kProducerIdAt, producer.id.value);
  batch_format::store(out, batch_format::kProducerEpochAt, producer.epoch);
  batch_format::store(out, batch_format::kBaseSequenceAt, producer.base_sequence);
  batch_format::store(out, batch_format::kCrcAt, crc32c(out.subspan(batch_format::kAttributesAt)));
  return copy;
}

std::optional<Slice> batch_from_offset(const RecordBatchView& batch, Bytes records, Offset from) {
  const auto shift = static_cast<std::int32_t>(from - batch.base_offset());
  std::vector<std::byte> kept(records.size());  // a smaller delta takes no more bytes
  std::byte* end = kept.data();
  std::int32_t count = 0;
  std::int64_t newest_ms = -1, newest_kept_ms = -1;
  const bool is_readable = batch.for_each(records, [&](const RecordBatchView::Record& record) {
    newest_ms = std::max(newest_ms, record.timestamp);
    if (record.offset_delta < shift) return true;
    newest_kept_ms = std::max(newest_kept_ms, record.timestamp);
    batch_format::RecordReader in(record.whole);
    in.varint32();
    const Bytes body = in.rest();
    in.take(1);
    in.varint64();
    const Bytes before = body.first(body.size() - in.rest().size());
    in.varint32();
    const std::int64_t delta = record.offset_delta - shift;
    const std::size_t bytes = before.size() + batch_format::varint_bytes(delta) + in.rest().size();
    end = copy_bytes(before, batch_format::put_varint(end, static_cast<std::int64_t>(bytes)));
    end = copy_bytes(in.rest(), batch_format::put_varint(end, delta));
    ++count;
    return true;
  });
  if (!is_readable) return std::nullopt;
  Slice cut = with_records(batch, Bytes(kept.data(), end), count, Codec::kNone);
  const std::span<std::byte> out = cut.writable();
  stamp(out, from, batch.leader_epoch());
  batch_format::store(out, batch_format::kLastOffsetDeltaAt, batch.last_offset_delta() - shift);
  // A lookup by time would stop at a batch that has the timestamp of a record that it lacks. A broker's own date stays.
  if (!batch.is_log_append_time() && batch.max_timestamp() == newest_ms)
    batch_format::store(out, batch_format::kMaxTimestampAt, newest_kept_ms);
  batch_format::store(out, batch_format::kCrcAt, crc32c(out.subspan(batch_format::kAttributesAt)));
  return cut;
}

Slice batch_at_offsets(std::span<const PlacedRecord> records, bool is_log_append_time) {
  using namespace batch_format;
  const PlacedRecord& first = records.front();
  std::vector<std::byte> written;
  for (const PlacedRecord& record : records) {
    const auto later_ms = static_cast<std::int64_t>(static_cast<std::uint64_t>(record.timestamp_ms) -
                                                    static_cast<std::uint64_t>(first.timestamp_ms));
    const std::int64_t delta = record.offset - first.offset;
    // The attributes and the count of headers are one zero byte each.
    const std::size_t bytes = 2 + varint_bytes(later_ms) + varint_bytes(delta) + nullable_bytes(record.key) +
                              nullable_bytes(record.value);
    const std::size_t at = written.size();
    written.resize(at + varint_bytes(static_cast<std::int64_t>(bytes)) + bytes);
    std::byte* out = put_varint(written.data() + at, static_cast<std::int64_t>(bytes)) + 1;
    out = put_varint(put_varint(out, later_ms), delta);
    put_nullable(put_nullable(out, record.key), record.value);
  }
  const Slice header = empty_batch(Offset(first.offset),
                                   static_cast<std::uint32_t>(records.back().offset - first.offset + 1), -1);
  const std::int64_t newest_ms = std::ranges::max(records, {}, &PlacedRecord::timestamp_ms).timestamp_ms;
  store(header.writable(), kBaseTimestampAt, first.timestamp_ms);
  store(header.writable(), kMaxTimestampAt, newest_ms);
  if (is_log_append_time) stamp_log_append_time(header.writable(), newest_ms);
  return with_records(*RecordBatchView::parse(header.bytes()), written,
                      static_cast<std::int32_t>(records.size()), Codec::kNone);
}

Slice with_max_timestamp(const RecordBatchView& batch, std::int64_t timestamp_ms) {
  Slice copy = Slice::copy_of(batch.bytes());
  const std::span<std::byte> out = copy.writable();
  batch_format::store(out, batch_format::kMaxTimestampAt, timestamp_ms);
  batch_format::store(out, batch_format::kCrcAt, crc32c(out.subspan(batch_format::kAttributesAt)));
  return copy;
}

bool is_abort_marker(const RecordBatchView& batch) {
  constexpr std::size_t kTypeAt = 2;  // in the key, behind its version
  bool is_abort = false;
  if (batch.is_control())
    batch.for_each([&](const RecordBatchView::Record& record) {
      is_abort = record.key && record.key->size() >= kTypeAt + 2 &&
                 batch_format::load<std::int16_t>(*record.key, kTypeAt) == 0;
      return false;
    });
  return is_abort;
}

}  // namespace kontiki
