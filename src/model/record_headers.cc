#include "model/record_headers.h"

#include "base/check.h"
#include "base/crc32c.h"
#include "model/batch_format.h"

#include <algorithm>

namespace kontiki {

namespace {

void put_varint(std::vector<std::byte>& out, std::int64_t v) {
  auto n = (static_cast<std::uint64_t>(v) << 1) ^ static_cast<std::uint64_t>(v >> 63);
  while (n >= 0x80) {
    out.push_back(static_cast<std::byte>(n | 0x80));
    n >>= 7;
  }
  out.push_back(static_cast<std::byte>(n));
}

void put_nullable(std::vector<std::byte>& out, std::optional<Bytes> bytes) {
  if (!bytes) return put_varint(out, -1);
  put_varint(out, static_cast<std::int64_t>(bytes->size()));
  out.insert(out.end(), bytes->begin(), bytes->end());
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

NewRecord::NewRecord(std::int64_t timestamp_ms, std::optional<Bytes> key, std::optional<Bytes> value)
    : timestamp_ms_(timestamp_ms) {
  constexpr std::size_t kLengthsBytesMax = 10;
  key_and_value_.reserve(key.value_or(Bytes()).size() + value.value_or(Bytes()).size() + kLengthsBytesMax);
  put_nullable(key_and_value_, key);
  put_nullable(key_and_value_, value);
}

void NewRecord::add(const RecordHeader& header) {
  put_nullable(headers_, as_bytes(header.name));
  put_nullable(headers_, header.value);
  ++header_count_;
}

void NewRecord::write(std::vector<std::byte>& out) const {
  out.insert(out.end(), key_and_value_.begin(), key_and_value_.end());
  put_varint(out, header_count_);
  out.insert(out.end(), headers_.begin(), headers_.end());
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
  std::int64_t max_timestamp = base_timestamp;
  std::vector<std::byte> out(RecordBatchView::kHeaderBytes);
  constexpr std::size_t kRecordFrameBytesMax = 26;
  std::size_t bytes_max = out.size();
  for (const NewRecord& record : records) bytes_max += record.size() + kRecordFrameBytesMax;
  out.reserve(bytes_max);
  std::vector<std::byte> body;
  for (std::size_t i = 0; i < records.size(); ++i) {
    body.assign(1, std::byte{0});
    max_timestamp = std::max(max_timestamp, records[i].timestamp_ms());
    // Unsigned: timestamps are the clients', and may overflow.
    put_varint(body, static_cast<std::int64_t>(static_cast<std::uint64_t>(records[i].timestamp_ms()) -
                                               static_cast<std::uint64_t>(base_timestamp)));
    put_varint(body, static_cast<std::int64_t>(i));
    records[i].write(body);
    put_varint(out, static_cast<std::int64_t>(body.size()));
    out.insert(out.end(), body.begin(), body.end());
  }
  const std::span<std::byte> batch(out);
  const auto count = static_cast<std::int32_t>(records.size());
  batch_format::store(batch, batch_format::kLengthAt,
                      static_cast<std::int32_t>(out.size() - batch_format::kLengthCovers));
  batch_format::store(batch, batch_format::kLeaderEpochAt, std::int32_t{-1});
  out[batch_format::kMagicAt] = std::byte{2};
  batch_format::store(batch, batch_format::kAttributesAt, attributes);
  batch_format::store(batch, batch_format::kLastOffsetDeltaAt, count - 1);
  batch_format::store(batch, batch_format::kBaseTimestampAt, base_timestamp);
  batch_format::store(batch, batch_format::kMaxTimestampAt, max_timestamp);
  batch_format::store(batch, batch_format::kRecordCountAt, count);
  return with_producer(batch, producer);
}

Slice with_producer(Bytes batch, ProducerStamp producer) {
  CHECK(batch.size() >= RecordBatchView::kHeaderBytes);
  Slice copy = Slice::copy_of(batch);
  const std::span<std::byte> out = copy.writable();
  batch_format::store(out, batch_format::kProducerIdAt, producer.id.value);
  batch_format::store(out, batch_format::kProducerEpochAt, producer.epoch);
  batch_format::store(out, batch_format::kBaseSequenceAt, producer.base_sequence);
  batch_format::store(out, batch_format::kCrcAt, crc32c(out.subspan(batch_format::kAttributesAt)));
  return copy;
}

}  // namespace kontiki
