// The headers of a record, and records that are written anew with other headers. Pure.
#pragma once

#include "model/record_batch.h"

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki {

// Points into bytes that must outlive it.
struct RecordHeader {
  std::string_view name;
  std::optional<Bytes> value;
};

// Calls `visit` for each header of a record that RecordBatchView::for_each has read.
void for_each_header(const RecordBatchView::Record& record,
                     const std::function<void(const RecordHeader&)>& visit);

// A record that has no place in a batch yet.
class NewRecord {
 public:
  NewRecord(std::int64_t timestamp_ms, std::optional<Bytes> key, std::optional<Bytes> value);
  // Becomes another record without headers, and keeps its memory.
  void assign(std::int64_t timestamp_ms, std::optional<Bytes> key, std::optional<Bytes> value);
  void add(const RecordHeader& header);
  std::int64_t timestamp_ms() const { return timestamp_ms_; }
  void set_timestamp_ms(std::int64_t timestamp_ms) { timestamp_ms_ = timestamp_ms; }
  std::size_t size() const { return key_and_value_.size() + headers_.size(); }
  // Writes key, value and headers as they stand in a batch, and returns their end. They take written_size() bytes.
  std::byte* write(std::byte* out) const;
  std::size_t written_size() const;

 private:
  std::int64_t timestamp_ms_ = 0;
  std::string key_and_value_;
  std::vector<std::byte> headers_;
  std::int64_t header_count_ = 0;
};

// A copy of a whole batch under another producer's stamp.
Slice with_producer(Bytes batch, ProducerStamp producer);

// An uncompressed batch of at least one record.
Slice batch_from(std::span<const NewRecord> records, ProducerStamp producer = {},
                 std::int16_t attributes = 0);

}  // namespace kontiki
