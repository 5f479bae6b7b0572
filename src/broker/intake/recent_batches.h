// RecentBatches: the unpacked records of the newest compressed batches of a shard's queues. The index, the mover and
// the workers read such a batch soon after its arrival, and need not unpack it again. Owned by the shard's Replicas.
#pragma once

#include "base/result.h"
#include "base/slice.h"
#include "kafka/compression.h"
#include "model/record_batch.h"

#include <cstddef>
#include <deque>
#include <functional>

namespace kontiki::broker::intake {

class RecentBatches {
 public:
  // Beyond either bound, the oldest batches are forgotten.
  static constexpr std::size_t kBatchesMax = 256;
  static constexpr std::size_t kBytesMax = 8u << 20;

  // `records` are those of the compressed `batch`, and their structure is checked.
  void add(const Slice& batch, Slice records);
  void clear();

  // As the functions of kafka/compression.h.
  Result<Slice, kafka::UnpackError> decompress(const RecordBatchView& batch, std::size_t bytes_max) const;
  Result<std::size_t, kafka::UnpackError> unpack_each(
      const RecordBatchView& batch, std::size_t bytes_max,
      const std::function<bool(const RecordBatchView::Record&)>& visit) const;

 private:
  struct Kept {
    Slice batch;
    Slice records;
    std::size_t bytes() const { return batch.size() + records.size(); }
  };
  const Slice* find(const RecordBatchView& batch, std::size_t bytes_max) const;

  std::deque<Kept> kept_;  // the newest first
  std::size_t bytes_ = 0;  // Invariant: their sum
};

}  // namespace kontiki::broker::intake
