#include "model/record_headers.h"

#include "base/check.h"
#include "base/crc32c.h"
#include "model/batch_format.h"

#include <algorithm>
#include <bit>
#include <iterator>
#include <utility>

namespace kontiki {

namespace {

std::uint64_t zigzag_of(std::int64_t v) {
  return (static_cast<std::uint64_t>(v) << 1) ^ static_cast<std::uint64_t>(v >> 63);
}

std::size_t varint_bytes(std::int64_t v) {
  return (static_cast<std::size_t>(std::bit_width(zigzag_of(v) | 1)) + 6) / 7;
}

template <class Out>
Out put_varint(Out out, std::int64_t v) {
  std::uint64_t n = zigzag_of(v);
  for (; n >= 0x80; n >>= 7) *out++ = static_cast<std::byte>(n | 0x80);
  *out++ = static_cast<std::byte>(n);
  return out;
}

std::int64_t length_of(std::optional<Bytes> bytes) {
  return bytes ? std::ssize(*bytes) : -1;
}

void put_nullable(std::vector<std::byte>& out, std::optional<Bytes> bytes) {
  put_varint(std::back_inserter(out), length_of(bytes));
  if (bytes) out.insert(out.end(), bytes->begin(), bytes->end());
}

void stamp_producer(std::span<std::byte> batch, ProducerStamp producer) {
  batch_format::store(batch, batch_format::kProducerIdAt, producer.id.value);
  batch_format::store(batch, batch_format::kProducerEpochAt, producer.epoch);
  batch_format::store(batch, batch_format::kBaseSequenceAt, producer.base_sequence);
  batch_format::store(batch, batch_format::kCrcAt, crc32c(batch.subspan(batch_format::kAttributesAt)));
}

}  // namespace

void for_each_header(const RecordBatchView::Record& record,
                     const std::function<void(const RecordHeader&)>& visit) {
  batch_format::RecordReader in(record.whole);
  in.varint32();  // its length
  RecordBatchView::Record again;
  batch_format::read_record(in, 0, again,
                            [&](std::string_view name, std::optional<Bytes> value) { visit({name, value}); });
}

Slice RecordRoom::take(std::size_t bytes) {
  constexpr std::size_t kBlockBytesMax = 256U << 10;
  constexpr std::size_t kPartsOfBlockMin = 8;
  const std::size_t block_bytes = std::min(taken_ / 2, kBlockBytesMax);
  taken_ += bytes;
  if (bytes > block_.size() - used_) {
    if (bytes > block_bytes / kPartsOfBlockMin) return Buffer(bytes);
    block_ = Buffer(block_bytes);
    used_ = 0;
  }
  return block_.sub(std::exchange(used_, used_ + bytes), bytes);
}

NewRecord::NewRecord(std::int64_t timestamp_ms, std::optional<Bytes> key, std::optional<Bytes> value,
                     RecordRoom* room)
    : timestamp_ms_(timestamp_ms) {
  std::size_t size = 0;
  for (const auto& part : {key, value}) size += varint_bytes(length_of(part)) + part.value_or(Bytes()).size();
  key_and_value_ = room == nullptr ? Buffer(size) : room->take(size);
  std::byte* out = key_and_value_.writable().data();
  for (const auto& part : {key, value}) {
    out = put_varint(out, length_of(part));
    if (part) out = std::copy_n(part->data(), part->size(), out);
  }
}

void NewRecord::add(const RecordHeader& header) {
  put_nullable(headers_, as_bytes(header.name));
  put_nullable(headers_, header.value);
  ++header_count_;
}

std::size_t NewRecord::written_size() const {
  return size() + varint_bytes(header_count_);
}

std::byte* NewRecord::write(std::byte* out) const {
  out = std::copy_n(key_and_value_.data(), key_and_value_.size(), out);
  return std::copy(headers_.begin(), headers_.end(), put_varint(out, header_count_));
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

Slice batch_from(std::span<const NewRecord> records, ProducerStamp producer, std::int16_t attributes) {
  CHECK(!records.empty());
  const std::int64_t base_timestamp = records.front().timestamp_ms();
  // Unsigned: timestamps are the clients', and may overflow.
  const auto time_delta = [&](std::size_t i) {
    return static_cast<std::int64_t>(static_cast<std::uint64_t>(records[i].timestamp_ms()) -
                                     static_cast<std::uint64_t>(base_timestamp));
  };
  const auto length = [&](std::size_t i) {
    return static_cast<std::int64_t>(1 + varint_bytes(time_delta(i)) +
                                     varint_bytes(static_cast<std::int64_t>(i)) + records[i].written_size());
  };
  std::int64_t max_timestamp = base_timestamp;
  std::size_t size = RecordBatchView::kHeaderBytes;
  for (std::size_t i = 0; i < records.size(); ++i) {
    max_timestamp = std::max(max_timestamp, records[i].timestamp_ms());
    size += varint_bytes(length(i)) + static_cast<std::size_t>(length(i));
  }
  Buffer out(size);
  std::byte* at = std::fill_n(out.data(), RecordBatchView::kHeaderBytes, std::byte{0});
  for (std::size_t i = 0; i < records.size(); ++i) {
    at = put_varint(at, length(i));
    *at++ = std::byte{0};  // attributes
    at = put_varint(at, time_delta(i));
    at = put_varint(at, static_cast<std::int64_t>(i));
    at = records[i].write(at);
  }
  CHECK(at == out.data() + size);
  const std::span<std::byte> batch = out.span();
  const auto count = static_cast<std::int32_t>(records.size());
  batch_format::store(batch, batch_format::kLengthAt,
                      static_cast<std::int32_t>(out.size() - batch_format::kLengthCovers));
  batch_format::store(batch, batch_format::kLeaderEpochAt, std::int32_t{-1});
  batch[batch_format::kMagicAt] = std::byte{2};
  batch_format::store(batch, batch_format::kAttributesAt, attributes);
  batch_format::store(batch, batch_format::kLastOffsetDeltaAt, count - 1);
  batch_format::store(batch, batch_format::kBaseTimestampAt, base_timestamp);
  batch_format::store(batch, batch_format::kMaxTimestampAt, max_timestamp);
  batch_format::store(batch, batch_format::kRecordCountAt, count);
  stamp_producer(batch, producer);
  return out;
}

Slice with_producer(Bytes batch, ProducerStamp producer) {
  CHECK(batch.size() >= RecordBatchView::kHeaderBytes);
  Slice copy = Slice::copy_of(batch);
  stamp_producer(copy.writable(), producer);
  return copy;
}

}  // namespace kontiki
