#include "mirror/old_messages.h"

#include "base/limits.h"
#include "kafka/compression.h"
#include "kafka/pieces.h"
#include "model/copied_batch.h"

#include <xxhash.h>
#include <zlib.h>

#include <bit>
#include <cstdint>
#include <cstring>
#include <optional>
#include <utility>
#include <vector>

namespace kontiki::mirror {
namespace {

constexpr std::size_t kOldFrameBytes = 12;  // the offset and the length, in every format
constexpr std::size_t kOldMagicAt = 16;
constexpr std::size_t kOldRunBytes = 64U << 10;

struct OldMessage {
  PlacedRecord record;
  int format = 0;
  Codec codec = Codec::kNone;
  bool is_log_append_time = false;
};

template <class T>
bool take_old_number(Bytes& bytes, T& into) {
  if (bytes.size() < sizeof(T)) return false;
  std::memcpy(&into, bytes.data(), sizeof(T));
  into = std::byteswap(into);
  bytes = bytes.subspan(sizeof(T));
  return true;
}

bool take_old_bytes(Bytes& bytes, std::optional<Bytes>& into) {
  std::int32_t size = 0;
  if (!take_old_number(bytes, size) || std::cmp_greater(size, bytes.size())) return false;
  if (size < 0) return size == -1;
  into = bytes.first(static_cast<std::size_t>(size));
  bytes = bytes.subspan(into->size());
  return true;
}

// The next message or batch. Empty if it is cut.
Bytes take_framed(Bytes& bytes) {
  Bytes rest = bytes;
  std::int64_t offset = 0;
  std::uint32_t size = 0;
  if (!take_old_number(rest, offset) || !take_old_number(rest, size) || size > rest.size()) return {};
  return std::exchange(bytes, rest.subspan(size)).first(kOldFrameBytes + size);
}

std::optional<OldMessage> read_old_message(Bytes framed) {
  constexpr std::int64_t kNumberMax = std::int64_t{1} << 61;  // sums of offsets and times must not overflow
  OldMessage message;
  PlacedRecord& record = message.record;
  std::uint32_t size = 0;
  std::uint32_t sum = 0;
  std::uint8_t format = 0;
  std::uint8_t attributes = 0;
  const bool is_sound =
      take_old_number(framed, record.offset) && take_old_number(framed, size) &&
      take_old_number(framed, sum) &&
      sum == crc32_z(0, reinterpret_cast<const Bytef*>(framed.data()), framed.size()) &&
      take_old_number(framed, format) && format <= 1 && take_old_number(framed, attributes) &&
      (format == 0 || take_old_number(framed, record.timestamp_ms)) && take_old_bytes(framed, record.key) &&
      take_old_bytes(framed, record.value) && framed.empty();
  message.format = format;
  message.codec = static_cast<Codec>(attributes & 7);
  message.is_log_append_time = format == 1 && (attributes & 8) != 0;
  if (!is_sound || message.codec > Codec::kLz4 || record.offset < 0 || record.offset > kNumberMax)
    return std::nullopt;
  return message;
}

// In format 0, Kafka has summed the wrong bytes of an LZ4 frame's header (KIP-57).
Slice with_right_lz4_header(Bytes frame) {
  constexpr std::size_t kFlagsAt = 4;
  constexpr std::byte kHasContentSize{8};
  Slice mended = Slice::copy_of(frame);
  if (frame.size() <= kFlagsAt) return mended;
  const std::size_t summed = (frame[kFlagsAt] & kHasContentSize) == kHasContentSize ? 10 : 2;
  if (frame.size() > kFlagsAt + summed)
    mended.writable()[kFlagsAt + summed] = static_cast<std::byte>(XXH32(&frame[kFlagsAt], summed, 0) >> 8);
  return mended;
}

bool may_follow_in_batch(const std::vector<PlacedRecord>& before, const PlacedRecord& next) {
  return before.empty() ||
         (next.offset > before.back().offset && next.offset - before.front().offset < INT32_MAX);
}

// A compressed message holds others, and has the offset of the last one. In format 1 their offsets are relative.
std::optional<Slice> unwrapped(const OldMessage& wrapper) {
  const Bytes packed = wrapper.record.value.value_or(Bytes());
  const bool has_wrong_header = wrapper.format == 0 && wrapper.codec == Codec::kLz4;
  const Slice mended = has_wrong_header ? with_right_lz4_header(packed) : Slice();
  const auto unpacked =
      kafka::decompress(wrapper.codec, has_wrong_header ? mended.bytes() : packed, limits::kRequestBytesMax);
  if (!unpacked || unpacked->empty()) return std::nullopt;
  std::vector<PlacedRecord> records;
  for (Bytes rest = unpacked->bytes(); !rest.empty();) {
    const auto inner = read_old_message(take_framed(rest));
    if (!inner || inner->codec != Codec::kNone || !may_follow_in_batch(records, inner->record))
      return std::nullopt;
    records.push_back(inner->record);
  }
  const std::int64_t base = wrapper.format == 0 ? 0 : wrapper.record.offset - records.back().offset;
  if (base < 0) return std::nullopt;
  for (PlacedRecord& record : records) {
    record.offset += base;
    if (wrapper.is_log_append_time) record.timestamp_ms = wrapper.record.timestamp_ms;
  }
  return kafka::compressed(batch_at_offsets(records, wrapper.is_log_append_time), wrapper.codec);
}

// Joins `first` with the uncompressed messages that follow it, and takes them from `rest`.
Slice joined_with_next(const OldMessage& first, Bytes& rest) {
  std::vector<PlacedRecord> records{first.record};
  for (const std::size_t size_before = rest.size(); size_before - rest.size() < kOldRunBytes;) {
    Bytes behind = rest;
    const auto next = read_old_message(take_framed(behind));
    if (!next || next->codec != Codec::kNone || !may_follow_in_batch(records, next->record) ||
        next->is_log_append_time != first.is_log_append_time ||
        (first.is_log_append_time && next->record.timestamp_ms != first.record.timestamp_ms))
      break;
    records.push_back(next->record);
    rest = behind;
  }
  return batch_at_offsets(records, first.is_log_append_time);
}

bool begins_with_old_message(Bytes bytes) {
  return bytes.size() > kOldMagicAt && static_cast<int>(bytes[kOldMagicAt]) <= 1;
}

}  // namespace

Slice without_old_messages(const Slice& records) {
  Bytes rest = records.bytes();
  while (!begins_with_old_message(rest))
    if (take_framed(rest).empty()) return records;
  std::vector<Slice> batches{Slice::copy_of(records.bytes().first(records.size() - rest.size()))};
  for (Bytes framed = take_framed(rest); !framed.empty(); framed = take_framed(rest)) {
    std::optional<Slice> batch;
    if (const auto old = read_old_message(framed))
      batch = old->codec == Codec::kNone ? joined_with_next(*old, rest) : unwrapped(*old);
    batches.push_back(batch ? *batch : Slice::copy_of(framed));
    if (!batch && begins_with_old_message(framed)) break;
  }
  return kafka::join(batches);
}

}  // namespace kontiki::mirror
