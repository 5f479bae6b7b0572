#include "model/record_batch.h"

#include "base/crc32c.h"
#include "model/chosen_records.h"
#include "model/record_headers.h"

#include <bit>
#include <cstring>
#include <utility>
#include <vector>

namespace kontiki {
namespace {

// Offsets of the header's fields in bytes.
constexpr std::size_t kBaseOffsetAt = 0, kLengthAt = 8, kLeaderEpochAt = 12, kMagicAt = 16, kCrcAt = 17,
                      kAttributesAt = 21, kLastOffsetDeltaAt = 23, kBaseTimestampAt = 27,
                      kMaxTimestampAt = 35, kProducerIdAt = 43, kProducerEpochAt = 51, kBaseSequenceAt = 53,
                      kRecordCountAt = 57;
constexpr std::size_t kLengthCovers = 12;  // batch_length counts the bytes after itself

template <typename T>
T load(Bytes bytes, std::size_t at) {
  T v;
  std::memcpy(&v, bytes.data() + at, sizeof(T));
  return std::byteswap(v);
}

template <typename T>
void store(std::span<std::byte> bytes, std::size_t at, T v) {
  v = std::byteswap(v);
  std::memcpy(bytes.data() + at, &v, sizeof(T));
}

// Reads the zigzag varints that stand inside records. Produce reads every record with it, so its functions are
// always inlined: the position then stays in a register.
class RecordReader {
 public:
  explicit RecordReader(Bytes bytes) : at_(bytes.data()), end_(bytes.data() + bytes.size()) {}

  // Fails for what 32 bits do not hold, lest two readers cut it down to different values.
  [[gnu::always_inline]] std::int64_t varint32() {
    const std::uint64_t n = unsigned_varint(35);
    if (n >> 32 != 0) fail();
    return unzigzag(n);
  }
  [[gnu::always_inline]] std::int64_t varint64() { return unzigzag(unsigned_varint(70)); }

  [[gnu::always_inline]] Bytes take(std::size_t n) {
    if (n > rest().size()) {
      fail();
      return {};
    }
    return {std::exchange(at_, at_ + n), n};
  }
  // A length, then the bytes; a length of -1 is null. Another negative length is too large for take().
  [[gnu::always_inline]] std::optional<Bytes> nullable() {
    const std::int64_t n = varint32();
    if (n == -1) return std::nullopt;
    return take(static_cast<std::size_t>(n));
  }
  Bytes rest() const { return {at_, end_}; }
  bool ok() const { return ok_; }
  bool at_end() const { return ok_ && at_ == end_; }
  void fail() {
    ok_ = false;
    at_ = end_;
  }

 private:
  static std::int64_t unzigzag(std::uint64_t n) {
    return static_cast<std::int64_t>(n >> 1) ^ -static_cast<std::int64_t>(n & 1);
  }
  [[gnu::always_inline]] std::uint64_t unsigned_varint(int bits_max) {
    if (at_ != end_ && static_cast<int>(*at_) < 0x80) return static_cast<std::uint64_t>(*at_++);
    std::uint64_t n = 0;
    for (int shift = 0; shift < bits_max && at_ != end_; shift += 7) {
      const auto byte = static_cast<std::uint64_t>(*at_++);
      n |= (byte & 0x7f) << shift;
      if (byte < 0x80) return n;
    }
    fail();
    return 0;
  }

  const std::byte* at_;
  const std::byte* end_;
  bool ok_ = true;  // Invariant: if not, at_ is end_.
};

// Reads the fields of one record body, without its length.
template <class VisitHeader>
[[gnu::always_inline]] inline void read_record(RecordReader& in, std::int64_t base_timestamp,
                                               RecordBatchView::Record& record, const VisitHeader& visit) {
  in.take(1);  // attributes, always 0
  // Unsigned: hostile bytes may overflow.
  record.timestamp = static_cast<std::int64_t>(static_cast<std::uint64_t>(base_timestamp) +
                                               static_cast<std::uint64_t>(in.varint64()));
  record.offset_delta = static_cast<std::int32_t>(in.varint32());
  record.key = in.nullable();
  record.value = in.nullable();
  const std::int64_t headers = in.varint32();
  if (headers < 0) in.fail();
  for (std::int64_t i = 0; i < headers && in.ok(); ++i) {
    const auto name = in.nullable();
    if (!name) in.fail();  // a header's key is never null
    visit(RecordHeader{as_text(name.value_or(Bytes())), in.nullable()});
  }
}

// Reads a record with its length.
[[gnu::always_inline]] inline bool read_whole_record(RecordReader& in, std::int64_t base_timestamp,
                                                     RecordBatchView::Record& record) {
  const Bytes from = in.rest();
  const std::int64_t length = in.varint32();
  if (!in.ok() || length < 0) return false;
  RecordReader body(in.take(static_cast<std::size_t>(length)));
  if (!in.ok()) return false;
  read_record(body, base_timestamp, record, [](const RecordHeader&) {});
  record.whole = from.first(from.size() - in.rest().size());
  return body.at_end();
}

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

Result<RecordBatchView, BatchError> RecordBatchView::parse(Bytes bytes) {
  // An old message may be shorter than the header of a batch; both have the magic byte at the same place.
  const bool is_other = bytes.size() > kMagicAt && static_cast<int>(bytes[kMagicAt]) != 2;
  if (is_other) return unexpected(BatchError::kBadMagic);
  if (bytes.size() < kHeaderBytes) return unexpected(BatchError::kCut);
  const auto length = load<std::int32_t>(bytes, kLengthAt);
  if (length < static_cast<std::int32_t>(kHeaderBytes - kLengthCovers))
    return unexpected(BatchError::kTooShort);
  const std::size_t size = static_cast<std::size_t>(length) + kLengthCovers;
  if (size > bytes.size()) return unexpected(BatchError::kCut);
  return RecordBatchView(bytes.first(size));
}

Result<RecordBatchView, BatchError> RecordBatchView::validate(Bytes bytes) {
  auto batch = parse(bytes);
  if (!batch) return batch;
  if (batch->size() != bytes.size()) return unexpected(BatchError::kTrailing);
  if (batch->crc() != batch->computed_crc()) return unexpected(BatchError::kBadCrc);
  if (batch->record_count() < 1 || batch->last_offset_delta() != batch->record_count() - 1)
    return unexpected(BatchError::kBadCount);
  if (batch->codec() > Codec::kZstd) return unexpected(BatchError::kBadCodec);
  if (batch->codec() == Codec::kNone) {
    std::int32_t seen = 0;
    bool in_order = true;
    const bool parsed =
        batch->for_each([&](const Record& record) { return in_order = record.offset_delta == seen++; });
    if (!parsed || !in_order || seen != batch->record_count()) return unexpected(BatchError::kBadRecords);
  }
  return batch;
}

Offset RecordBatchView::base_offset() const {
  return Offset(load<std::int64_t>(bytes_, kBaseOffsetAt));
}
std::int32_t RecordBatchView::leader_epoch() const {
  return load<std::int32_t>(bytes_, kLeaderEpochAt);
}
std::uint32_t RecordBatchView::crc() const {
  return load<std::uint32_t>(bytes_, kCrcAt);
}
std::int16_t RecordBatchView::attributes() const {
  return load<std::int16_t>(bytes_, kAttributesAt);
}
std::int32_t RecordBatchView::last_offset_delta() const {
  return load<std::int32_t>(bytes_, kLastOffsetDeltaAt);
}
std::int64_t RecordBatchView::base_timestamp() const {
  return load<std::int64_t>(bytes_, kBaseTimestampAt);
}
std::int64_t RecordBatchView::max_timestamp() const {
  return load<std::int64_t>(bytes_, kMaxTimestampAt);
}
ProducerId RecordBatchView::producer_id() const {
  return ProducerId(load<std::int64_t>(bytes_, kProducerIdAt));
}
std::int16_t RecordBatchView::producer_epoch() const {
  return load<std::int16_t>(bytes_, kProducerEpochAt);
}
std::int32_t RecordBatchView::base_sequence() const {
  return load<std::int32_t>(bytes_, kBaseSequenceAt);
}
std::int32_t RecordBatchView::record_count() const {
  return load<std::int32_t>(bytes_, kRecordCountAt);
}
std::uint32_t RecordBatchView::computed_crc() const {
  return crc32c(bytes_.subspan(kAttributesAt));
}

bool RecordBatchView::for_each(Bytes records, const std::function<bool(const Record&)>& visit) const {
  RecordReader in(records);
  const std::int64_t base = base_timestamp();
  Record record;
  for (std::int32_t left = record_count(); left > 0; --left) {
    if (!read_whole_record(in, base, record)) return false;
    if (!visit(record)) return true;
  }
  return in.at_end();
}

bool has_plain_places(const RecordBatchView& batch) {
  return batch.codec() == Codec::kNone && batch.record_count() - 1 == batch.last_offset_delta();
}

bool for_chosen(const RecordBatchView& batch, std::int64_t first,
                const std::function<std::int64_t(const RecordBatchView::Record&)>& visit) {
  RecordReader in(batch.records());
  const std::int64_t count = batch.record_count();
  for (std::int64_t place = 0, wanted = first; wanted < count; ++place) {
    for (; place < wanted && in.ok(); ++place) in.take(static_cast<std::size_t>(in.varint32()));
    RecordBatchView::Record record;
    if (!read_whole_record(in, batch.base_timestamp(), record) || record.offset_delta != place) return false;
    wanted = visit(record);
  }
  return true;
}

Slice with_records(const RecordBatchView& batch, Bytes records, std::int32_t count, Codec codec) {
  constexpr int kCodecBits = 7;
  Buffer buffer(RecordBatchView::kHeaderBytes + records.size());
  const std::span<std::byte> out = buffer.span();
  std::memcpy(out.data(), batch.bytes().data(), RecordBatchView::kHeaderBytes);
  if (!records.empty())
    std::memcpy(out.data() + RecordBatchView::kHeaderBytes, records.data(), records.size());
  store(out, kLengthAt, static_cast<std::int32_t>(out.size() - kLengthCovers));
  store(out, kAttributesAt,
        static_cast<std::int16_t>((batch.attributes() & ~kCodecBits) | static_cast<int>(codec)));
  store(out, kRecordCountAt, count);
  store(out, kCrcAt, crc32c(out.subspan(kAttributesAt)));
  return Slice(buffer);
}

void stamp(std::span<std::byte> batch, Offset base_offset, std::int32_t leader_epoch) {
  CHECK(batch.size() >= RecordBatchView::kHeaderBytes);
  store(batch, kBaseOffsetAt, base_offset.value);
  store(batch, kLeaderEpochAt, leader_epoch);
}

void stamp_log_append_time(std::span<std::byte> batch, std::int64_t now_ms) {
  CHECK(batch.size() >= RecordBatchView::kHeaderBytes);
  store(batch, kAttributesAt, static_cast<std::int16_t>(load<std::int16_t>(batch, kAttributesAt) | 8));
  store(batch, kMaxTimestampAt, now_ms);
  store(batch, kCrcAt, crc32c(batch.subspan(kAttributesAt)));
}

void for_each_header(const RecordBatchView::Record& record,
                     const std::function<void(const RecordHeader&)>& visit) {
  RecordReader in(record.whole);
  in.varint32();  // its length
  RecordBatchView::Record again;
  read_record(in, 0, again, visit);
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
  store(batch, kLengthAt, static_cast<std::int32_t>(out.size() - kLengthCovers));
  store(batch, kLeaderEpochAt, std::int32_t{-1});
  out[kMagicAt] = std::byte{2};
  store(batch, kAttributesAt, attributes);
  store(batch, kLastOffsetDeltaAt, count - 1);
  store(batch, kBaseTimestampAt, base_timestamp);
  store(batch, kMaxTimestampAt, max_timestamp);
  store(batch, kRecordCountAt, count);
  return with_producer(batch, producer);
}

Slice with_producer(Bytes batch, ProducerStamp producer) {
  CHECK(batch.size() >= RecordBatchView::kHeaderBytes);
  Slice copy = Slice::copy_of(batch);
  const std::span<std::byte> out = copy.writable();
  store(out, kProducerIdAt, producer.id.value);
  store(out, kProducerEpochAt, producer.epoch);
  store(out, kBaseSequenceAt, producer.base_sequence);
  store(out, kCrcAt, crc32c(out.subspan(kAttributesAt)));
  return copy;
}

}  // namespace kontiki
