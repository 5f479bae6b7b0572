#include "kafka/writer.h"

#include "base/check.h"

#include <array>
#include <bit>
#include <cstring>

namespace kontiki::kafka {
namespace {

constexpr std::size_t kSharedBytesMin = 1024;

struct Uvarint {
  std::array<std::byte, 5> bytes;
  std::size_t size = 0;

  explicit Uvarint(std::uint32_t v) {
    for (; v >= 0x80; v >>= 7) bytes[size++] = static_cast<std::byte>(v | 0x80);
    bytes[size++] = static_cast<std::byte>(v);
  }
};

}  // namespace

void Writer::i8(std::int8_t v) {
  out_.fixed(v);
}
void Writer::i16(std::int16_t v) {
  out_.fixed(std::byteswap(v));
}
void Writer::i32(std::int32_t v) {
  out_.fixed(std::byteswap(v));
}
void Writer::i64(std::int64_t v) {
  out_.fixed(std::byteswap(v));
}
void Writer::f64(double v) {
  i64(std::bit_cast<std::int64_t>(v));
}
void Writer::uuid(const Uuid& v) {
  out_.uuid(v);
}
void Writer::raw(Bytes bytes) {
  out_.raw(bytes);
}

void Writer::uvarint(std::uint32_t v) {
  if (v < 0x80) return out_.fixed(static_cast<std::uint8_t>(v));
  const Uvarint image(v);
  raw(Bytes(image.bytes.data(), image.size));
}

void Writer::slice(const Slice& bytes) {
  if (bytes.size() < kSharedBytesMin) return raw(bytes.bytes());
  shared_.push_back({out_.size(), bytes});
  shared_bytes_ += bytes.size();
}

void Writer::insert_size(std::size_t from) {
  CHECK(from <= size(), "the mark lies within what was written");
  const Uvarint image(static_cast<std::uint32_t>(size() - from));
  std::size_t shared_before = shared_bytes_;
  for (auto one = shared_.rbegin(); one != shared_.rend() && one->at + shared_before > from; ++one) {
    shared_before -= one->bytes.size();
    one->at += image.size;
  }
  const std::size_t at = from - shared_before;
  raw(Bytes(image.bytes.data(), image.size));
  std::memmove(out_.data() + at + image.size, out_.data() + at, out_.size() - at - image.size);
  std::memcpy(out_.data() + at, image.bytes.data(), image.size);
}

void Writer::patch_front(std::int32_t v) {
  CHECK(out_.size() >= 4 && (shared_.empty() || shared_.front().at >= 4));
  const std::int32_t image = std::byteswap(v);
  std::memcpy(out_.data(), &image, sizeof image);
}

std::vector<Slice> Writer::take() {
  const Slice own = out_.take();
  std::vector<Slice> pieces;
  pieces.reserve(2 * shared_.size() + 1);
  std::size_t done = 0;
  for (auto& shared : shared_) {
    if (shared.at > done) pieces.push_back(own.sub(done, shared.at - done));
    done = shared.at;
    pieces.push_back(std::move(shared.bytes));
  }
  if (own.size() > done) pieces.push_back(own.sub(done));
  *this = Writer();
  return pieces;
}

}  // namespace kontiki::kafka
