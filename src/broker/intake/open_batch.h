// OpenBatch: an arriving batch whose records can be read, compressed or not. It lives for one call of take_in().
#pragma once

#include "base/result.h"
#include "base/slice.h"
#include "broker/shard/allowance.h"
#include "model/record_batch.h"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <utility>

namespace kontiki::broker::intake {

// The bytes that a shard may unpack or compress on arrival, for all its partitions together.
struct Budget {
  Allowance& allowance;
  std::int64_t now_us = 0;          // monotonic
  std::size_t batch_bytes_max = 0;  // of one batch without compression

  // Whether the work on a batch may begin.
  bool has_room() const { return allowance.left(now_us) >= batch_bytes_max; }
};

// The fate of a batch that the budget cannot unpack.
enum class UnderLoad : std::uint8_t {
  kSkip,  // it is stored unchecked
  kWait,  // it waits for the budget, and is refused if it is too large
};

enum class OpenError : std::uint8_t { kDamaged, kTooLarge, kOverBudget };

class OpenBatch {
 public:
  using Record = RecordBatchView::Record;

  // `batch` has a valid header. Batches with kSkip leave a part of the budget to those that would wait.
  static Result<OpenBatch, OpenError> unpack(const Slice& batch, const Budget& budget, UnderLoad under_load);

  const RecordBatchView& header() const { return header_; }
  const Slice& unpacked() const { return unpacked_; }  // the records; empty unless the batch is compressed
  // False if the records do not parse. Only the check of the structure meets that.
  bool try_each(const std::function<bool(const Record&)>& visit) const;
  // Requires that the structure is sound, so a record's offset_delta is its place.
  template <class Visit>
  void for_each(Visit visit) const {
    try_each([&](const Record& record) {
      visit(record);
      return true;
    });
  }

 private:
  OpenBatch(RecordBatchView header, Slice unpacked) : header_(header), unpacked_(std::move(unpacked)) {}

  RecordBatchView header_;  // points into the caller's batch
  Slice unpacked_;
};

}  // namespace kontiki::broker::intake
