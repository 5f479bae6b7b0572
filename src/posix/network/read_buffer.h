// ReadBuffer: a received piece from which small reads are cut. The one buffer that was given back last is kept per thread.
// Owned by a socket's Stream.
#pragma once

#include <cstddef>
#include <cstring>
#include <memory>
#include <span>
#include <utility>

namespace kontiki::posix {

class ReadBuffer {
 public:
  static constexpr std::size_t kBytes = 32u << 10;
  static constexpr std::size_t kFewBytes = 2u << 10;

  ~ReadBuffer() { release(); }
  std::size_t size() const { return end_ - begin_; }
  // Requires: it is empty.
  std::span<std::byte> free_space() {
    if (spare() == nullptr) spare() = std::make_unique_for_overwrite<std::byte[]>(kBytes);
    return {spare().get(), kBytes};
  }
  // A few bytes are copied out. Else each of the connections that became readable together would take a whole buffer,
  // which is neither in the processor's cache nor in the allocator's.
  void filled(std::size_t n) {
    if (n <= kFewBytes) return fill({spare().get(), n});
    end_ = n;
    bytes_ = std::move(spare());
  }
  // Requires: it is empty, and `few` has at most kFewBytes.
  void fill(std::span<const std::byte> few) {
    if (few.empty()) return;
    end_ = few.size();
    bytes_ = std::make_unique_for_overwrite<std::byte[]>(few.size());
    std::memcpy(bytes_.get(), few.data(), few.size());
  }
  void take(std::span<std::byte> into) {
    if (!into.empty()) std::memcpy(into.data(), bytes_.get() + begin_, into.size());
    begin_ += into.size();
    if (begin_ == end_) release();
  }
  void release() {
    if (end_ > kFewBytes) spare() = std::move(bytes_);
    bytes_.reset();
    begin_ = end_ = 0;
  }
  void swap(ReadBuffer& other) {
    std::swap(bytes_, other.bytes_);
    std::swap(begin_, other.begin_);
    std::swap(end_, other.end_);
  }

 private:
  static std::unique_ptr<std::byte[]>& spare() {
    thread_local std::unique_ptr<std::byte[]> buffer;
    return buffer;
  }
  std::unique_ptr<std::byte[]> bytes_;  // null while empty
  std::size_t begin_ = 0, end_ = 0;
};

}  // namespace kontiki::posix
