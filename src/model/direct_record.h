// DirectRecord: a record whose value is written straight into its batch, which saves NewRecord's two copies. Pure.
#pragma once

#include "model/record_headers.h"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <vector>

namespace kontiki {

// One object stands for many records in turn, which share their time and their headers.
class DirectRecord {
 public:
  // It fills the place of the value, or returns false.
  using WriteValue = std::function<bool(std::span<std::byte>)>;

  DirectRecord(std::int64_t timestamp_ms, std::span<const RecordHeader> headers, WriteValue write_value);
  // Becomes the next record. The bytes of `key` must outlive its use.
  void assign(const std::optional<Bytes>& key, std::size_t value_bytes);
  std::int64_t timestamp_ms() const { return timestamp_ms_; }
  const std::optional<Bytes>& key() const { return key_; }
  // Writes key, value and headers as they stand in a batch. They take written_size() bytes. Returns their end, or null if
  // the value cannot be written.
  std::byte* write(std::byte* out) const;
  std::size_t written_size() const { return written_size_; }

 private:
  const std::int64_t timestamp_ms_;
  const WriteValue write_value_;
  std::vector<std::byte> headers_;  // with their count
  std::optional<Bytes> key_;
  std::size_t value_bytes_ = 0;
  std::size_t written_size_ = 0;
};

}  // namespace kontiki
