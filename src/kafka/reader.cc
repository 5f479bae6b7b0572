#include "kafka/reader.h"

#include <algorithm>
#include <bit>
#include <cstring>

namespace kontiki::kafka {

Bytes Reader::raw(std::size_t size) {
  if (size > left()) ok_ = false;
  if (!ok_) return {};
  const Bytes bytes = frame_.bytes().subspan(position_, size);
  position_ += size;
  return bytes;
}

Slice Reader::slice(std::size_t size) {
  const std::size_t from = position_;
  raw(size);
  return ok_ ? frame_.sub(from, size) : Slice();
}

template <class T>
T Reader::big_endian() {
  T v = 0;
  if (sizeof v > left()) fail();
  if (!ok_) return 0;
  std::memcpy(&v, &frame_.bytes()[position_], sizeof v);
  position_ += sizeof v;
  return std::byteswap(v);
}

std::int8_t Reader::i8() {
  return big_endian<std::int8_t>();
}
std::int16_t Reader::i16() {
  return big_endian<std::int16_t>();
}
std::int32_t Reader::i32() {
  return big_endian<std::int32_t>();
}
std::int64_t Reader::i64() {
  return big_endian<std::int64_t>();
}
double Reader::f64() {
  return std::bit_cast<double>(i64());
}

Uuid Reader::uuid() {
  Uuid id;
  const Bytes bytes = raw(id.bytes.size());
  std::transform(bytes.begin(), bytes.end(), id.bytes.begin(),
                 [](std::byte b) { return static_cast<std::uint8_t>(b); });
  return id;
}

std::uint32_t Reader::uvarint() {
  std::uint64_t v = 0;
  for (unsigned shift = 0; shift < 35; shift += 7) {
    const auto b = big_endian<std::uint8_t>();
    v |= static_cast<std::uint64_t>(b & 0x7f) << shift;
    if ((b & 0x80) == 0) {
      if (v > UINT32_MAX) fail();
      return ok_ ? static_cast<std::uint32_t>(v) : 0;
    }
  }
  fail();
  return 0;
}

std::size_t Reader::narrow(std::size_t size) {
  const std::size_t before = end_;
  if (size > left()) ok_ = false;
  if (ok_) end_ = position_ + size;
  return before;
}

}  // namespace kontiki::kafka
