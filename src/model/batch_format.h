// The bytes of a record batch: the places of its header's fields, its varints, and the reader of its records.
// Only the .cc files of this module include it. A Record is a RecordBatchView::Record.
#pragma once

#include "base/slice.h"

#include <algorithm>
#include <bit>
#include <cstdint>
#include <cstring>
#include <iterator>
#include <optional>
#include <span>
#include <string_view>
#include <utility>

namespace kontiki::batch_format {

// Offsets of the header's fields in bytes.
inline constexpr std::size_t kBaseOffsetAt = 0, kLengthAt = 8, kLeaderEpochAt = 12, kMagicAt = 16,
                             kCrcAt = 17, kAttributesAt = 21, kLastOffsetDeltaAt = 23, kBaseTimestampAt = 27,
                             kMaxTimestampAt = 35, kProducerIdAt = 43, kProducerEpochAt = 51,
                             kBaseSequenceAt = 53, kRecordCountAt = 57;
inline constexpr std::size_t kLengthCovers = 12;  // batch_length counts the bytes after itself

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

inline std::uint64_t zigzag_of(std::int64_t v) {
  return (static_cast<std::uint64_t>(v) << 1) ^ static_cast<std::uint64_t>(v >> 63);
}

inline std::size_t varint_bytes(std::int64_t v) {
  return (static_cast<std::size_t>(std::bit_width(zigzag_of(v) | 1)) + 6) / 7;
}

inline std::byte* put_varint(std::byte* out, std::int64_t v) {
  std::uint64_t n = zigzag_of(v);
  for (; n >= 0x80; n >>= 7) *out++ = static_cast<std::byte>(n | 0x80);
  *out++ = static_cast<std::byte>(n);
  return out;
}

// A length, then the bytes; a length of -1 is null.
inline std::size_t nullable_bytes(const std::optional<Bytes>& bytes) {
  return bytes ? varint_bytes(std::ssize(*bytes)) + bytes->size() : 1;
}

inline std::byte* put_nullable(std::byte* out, const std::optional<Bytes>& bytes) {
  if (!bytes) return put_varint(out, -1);
  return std::copy_n(bytes->data(), bytes->size(), put_varint(out, std::ssize(*bytes)));
}

inline std::size_t header_bytes(std::string_view name, const std::optional<Bytes>& value) {
  return nullable_bytes(as_bytes(name)) + nullable_bytes(value);
}

inline std::byte* put_header(std::byte* out, std::string_view name, const std::optional<Bytes>& value) {
  return put_nullable(put_nullable(out, as_bytes(name)), value);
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
template <class Record, class VisitHeader>
[[gnu::always_inline]] inline void read_record(RecordReader& in, std::int64_t base_timestamp, Record& record,
                                               const VisitHeader& visit) {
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
    const auto value = in.nullable();
    visit(as_text(name.value_or(Bytes())), value);
  }
}

// Reads a record with its length.
template <class Record>
[[gnu::always_inline]] inline bool read_whole_record(RecordReader& in, std::int64_t base_timestamp,
                                                     Record& record) {
  const Bytes from = in.rest();
  const std::int64_t length = in.varint32();
  if (!in.ok() || length < 0) return false;
  RecordReader body(in.take(static_cast<std::size_t>(length)));
  if (!in.ok()) return false;
  read_record(body, base_timestamp, record, [](std::string_view, const std::optional<Bytes>&) {});
  record.whole = from.first(from.size() - in.rest().size());
  return body.at_end();
}

}  // namespace kontiki::batch_format
