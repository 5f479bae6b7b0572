#include "broker/intake/recent_batches.h"

#include <utility>

namespace kontiki::broker::intake {

void RecentBatches::add(const Slice& batch, Slice records) {
  Kept next{batch, std::move(records)};
  if (next.bytes() > kBytesMax) return;
  bytes_ += next.bytes();
  kept_.push_front(std::move(next));
  for (; kept_.size() > kBatchesMax || bytes_ > kBytesMax; kept_.pop_back()) bytes_ -= kept_.back().bytes();
}

void RecentBatches::clear() {
  kept_.clear();
  bytes_ = 0;
}

// A batch is found by its bytes, so a truncated log or a topic that is made anew cannot get the wrong records.
const Slice* RecentBatches::find(const RecordBatchView& batch, std::size_t bytes_max) const {
  if (batch.codec() == Codec::kNone) return nullptr;
  for (const Kept& kept : kept_)
    if (kept.records.size() <= bytes_max && as_text(kept.batch.bytes()) == as_text(batch.bytes()))
      return &kept.records;
  return nullptr;
}

Result<Slice, kafka::UnpackError> RecentBatches::decompress(const RecordBatchView& batch,
                                                            std::size_t bytes_max) const {
  if (const Slice* records = find(batch, bytes_max)) return *records;
  return kafka::decompress(batch.codec(), batch.records(), bytes_max);
}

Result<std::size_t, kafka::UnpackError> RecentBatches::unpack_each(
    const RecordBatchView& batch, std::size_t bytes_max,
    const std::function<bool(const RecordBatchView::Record&)>& visit) const {
  const Slice* records = find(batch, bytes_max);
  if (records == nullptr) return kafka::unpack_each(batch, bytes_max, visit);
  batch.for_each(records->bytes(), visit);
  return records->size();
}

}  // namespace kontiki::broker::intake
