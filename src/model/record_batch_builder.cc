#include "model/record_batch_builder.h"

#include "base/check.h"
#include "base/crc32c.h"
#include "base/prefetch.h"
#include "model/batch_format.h"

#include <algorithm>
#include <utility>

namespace kontiki {
namespace {

using batch_format::put_varint;
using batch_format::varint_bytes;

// The fields of a record that depend on its place in a batch.
struct Framing {
  Framing(std::size_t place, std::int64_t base_timestamp_ms, std::int64_t timestamp_ms,
          std::size_t content_bytes)
      : offset_delta(static_cast<std::int64_t>(place)),
        // Timestamps are the clients', so their difference may overflow.
        time_delta(place == 0 ? 0
                              : static_cast<std::int64_t>(static_cast<std::uint64_t>(timestamp_ms) -
                                                          static_cast<std::uint64_t>(base_timestamp_ms))),
        length(static_cast<std::int64_t>(1 + varint_bytes(time_delta) + varint_bytes(offset_delta) +
                                         content_bytes)) {}

  std::size_t record_bytes() const { return varint_bytes(length) + static_cast<std::size_t>(length); }

  const std::int64_t offset_delta;
  const std::int64_t time_delta;
  const std::int64_t length;
};

void stamp_producer(std::span<std::byte> batch, ProducerStamp producer) {
  batch_format::store(batch, batch_format::kProducerIdAt, producer.id.value);
  batch_format::store(batch, batch_format::kProducerEpochAt, producer.epoch);
  batch_format::store(batch, batch_format::kBaseSequenceAt, producer.base_sequence);
}

}  // namespace

RecordBatchBuilder::RecordBatchBuilder(std::size_t bytes_expected, std::size_t margin_bytes)
    : margin_bytes_(margin_bytes),
      buffer_(std::max(bytes_expected, RecordBatchView::kHeaderBytes) + 2 * margin_bytes) {}

std::byte* RecordBatchBuilder::begin_record(std::int64_t timestamp_ms, std::size_t content_bytes) {
  const Framing framing(count_, base_timestamp_ms_, timestamp_ms, content_bytes);
  begun_end_ = bytes_ + framing.record_bytes();
  if (const Bytes old = between_margins(); begun_end_ > old.size()) {
    Buffer larger(std::max(begun_end_, 2 * old.size()) + 2 * margin_bytes_);
    copy_bytes(old.first(bytes_), larger.data() + margin_bytes_);
    buffer_ = std::move(larger);
  }
  std::byte* at = put_varint(between_margins().data() + bytes_, framing.length);
  *at++ = std::byte{0};  // attributes
  return put_varint(put_varint(at, framing.time_delta), framing.offset_delta);
}

void RecordBatchBuilder::end_record(std::int64_t timestamp_ms, const std::byte* end) {
  CHECK(end == between_margins().data() + begun_end_);
  bytes_ = begun_end_;
  if (count_++ == 0) base_timestamp_ms_ = max_timestamp_ms_ = timestamp_ms;
  max_timestamp_ms_ = std::max(max_timestamp_ms_, timestamp_ms);
  // The CRC reads the records while they are still in the processor's cache.
  constexpr std::size_t kSummedAtOnceBytes = 12u << 10;
  if (bytes_ - summed_end_ < kSummedAtOnceBytes) return;
  summed_crc_ = crc32c(between_margins().first(bytes_).subspan(summed_end_), summed_crc_);
  summed_end_ = bytes_;
}

bool RecordBatchBuilder::add(const DirectRecord& record) {
  const std::byte* end = record.write(begin_record(record.timestamp_ms(), record.written_size()));
  if (end != nullptr) end_record(record.timestamp_ms(), end);
  return end != nullptr;
}

void RecordBatchBuilder::add(const NewRecord& record) {
  end_record(record.timestamp_ms(), record.write(begin_record(record.timestamp_ms(), record.written_size())));
  // Fresh memory is in no cache, and a write to it would hold up the work on the next record.
  constexpr std::size_t kAheadBytes = 2048;
  const Bytes ahead = buffer_.span().subspan(std::min(margin_bytes_ + bytes_ + kAheadBytes, buffer_.size()));
  prefetch(ahead.first(std::min(record.size(), ahead.size())));
}

std::size_t RecordBatchBuilder::bytes_with(std::int64_t timestamp_ms, std::size_t content_bytes) const {
  return bytes_ + Framing(count_, base_timestamp_ms_, timestamp_ms, content_bytes).record_bytes();
}

std::vector<RecordBatchBuilder> RecordBatchBuilder::split(std::size_t count_max) const {
  std::vector<RecordBatchBuilder> parts;
  batch_format::RecordReader in(
      Bytes(buffer_.data() + margin_bytes_, bytes_).subspan(RecordBatchView::kHeaderBytes));
  for (std::size_t place = 0; place < count_; ++place) {
    if (place % count_max == 0) parts.emplace_back();
    batch_format::RecordReader record(in.take(static_cast<std::size_t>(in.varint32())));
    record.take(1);  // attributes
    const auto timestamp_ms = static_cast<std::int64_t>(static_cast<std::uint64_t>(base_timestamp_ms_) +
                                                        static_cast<std::uint64_t>(record.varint64()));
    record.varint32();  // the offset delta
    CHECK(record.ok());
    std::byte* content = parts.back().begin_record(timestamp_ms, record.rest().size());
    parts.back().end_record(timestamp_ms, copy_bytes(record.rest(), content));
  }
  return parts;
}

Slice RecordBatchBuilder::finish(ProducerStamp producer, std::int16_t attributes) {
  CHECK(count_ > 0);
  const std::span<std::byte> batch = between_margins().first(bytes_);
  const auto count = static_cast<std::int32_t>(count_);
  batch_format::store(batch, batch_format::kBaseOffsetAt, std::int64_t{0});
  batch_format::store(batch, batch_format::kLengthAt,
                      static_cast<std::int32_t>(bytes_ - batch_format::kLengthCovers));
  batch_format::store(batch, batch_format::kLeaderEpochAt, std::int32_t{-1});
  batch[batch_format::kMagicAt] = std::byte{2};
  batch_format::store(batch, batch_format::kAttributesAt, attributes);
  batch_format::store(batch, batch_format::kLastOffsetDeltaAt, count - 1);
  batch_format::store(batch, batch_format::kBaseTimestampAt, base_timestamp_ms_);
  batch_format::store(batch, batch_format::kMaxTimestampAt, max_timestamp_ms_);
  batch_format::store(batch, batch_format::kRecordCountAt, count);
  stamp_producer(batch, producer);
  const std::uint32_t of_header =
      crc32c(batch.first(RecordBatchView::kHeaderBytes).subspan(batch_format::kAttributesAt));
  const std::uint32_t up_to_summed_end =
      crc32c_join(of_header, summed_crc_, summed_end_ - RecordBatchView::kHeaderBytes);
  batch_format::store(batch, batch_format::kCrcAt, crc32c(batch.subspan(summed_end_), up_to_summed_end));
  return Slice(buffer_, margin_bytes_, bytes_);
}

Slice batch_from(std::span<const NewRecord> records, ProducerStamp producer, std::int16_t attributes) {
  std::size_t bytes = RecordBatchView::kHeaderBytes;
  for (std::size_t i = 0; i < records.size(); ++i)
    bytes += Framing(i, records.front().timestamp_ms(), records[i].timestamp_ms(), records[i].written_size())
                 .record_bytes();
  RecordBatchBuilder batch(bytes);
  for (const NewRecord& record : records) batch.add(record);
  return batch.finish(producer, attributes);
}

Slice build_batch(std::span<const RecordToBuild> records, ProducerStamp producer, std::int16_t attributes) {
  const auto bytes_of = [](const std::optional<std::string>& text) {
    return text ? std::optional(as_bytes(*text)) : std::nullopt;
  };
  std::vector<NewRecord> made;
  for (const RecordToBuild& record : records)
    made.emplace_back(record.timestamp_ms, bytes_of(record.key), bytes_of(record.value));
  return batch_from(made, producer, attributes);
}

Slice with_producer(Bytes batch, ProducerStamp producer) {
  CHECK(batch.size() >= RecordBatchView::kHeaderBytes);
  Slice copy = Slice::copy_of(batch);
  stamp_producer(copy.writable(), producer);
  batch_format::store(copy.writable(), batch_format::kCrcAt,
                      crc32c(copy.bytes().subspan(batch_format::kAttributesAt)));
  return copy;
}

}  // namespace kontiki
