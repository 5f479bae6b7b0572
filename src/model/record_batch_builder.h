// RecordBatchBuilder: an uncompressed record batch that grows record by record. Pure.
#pragma once

#include "model/record_headers.h"

#include <cstddef>
#include <cstdint>
#include <vector>

namespace kontiki {

class RecordBatchBuilder {
 public:
  // A batch that outgrows `bytes_expected` is copied into twice the memory.
  explicit RecordBatchBuilder(std::size_t bytes_expected = 0);

  void add(const NewRecord& record);
  std::size_t count() const { return count_; }
  // The size that the batch would have with this record.
  std::size_t bytes_with(const NewRecord& record) const;
  // The same records in their order, in batches of at most `count_max`.
  std::vector<RecordBatchBuilder> split(std::size_t count_max) const;
  // Writes the header. The batch shares the builder's bytes, so only split() may follow. Requires a record.
  Slice finish(ProducerStamp producer = {}, std::int16_t attributes = 0);

 private:
  // Writes the length and the deltas of the next record, and returns the place for its key, value and headers.
  std::byte* append(std::int64_t timestamp_ms, std::size_t content_bytes);

  Buffer buffer_;
  std::size_t bytes_ = RecordBatchView::kHeaderBytes;
  std::size_t count_ = 0;
  std::int64_t base_timestamp_ms_ = 0;
  std::int64_t max_timestamp_ms_ = 0;
};

}  // namespace kontiki
