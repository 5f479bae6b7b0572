#include "broker/intake/open_batch.h"

#include "kafka/compression.h"

#include <algorithm>

namespace kontiki::broker::intake {

// The size of the records shows only when they are unpacked. So a batch that may wait begins only when the budget
// has room for the largest one, and is never unpacked in vain.
Result<OpenBatch, OpenError> OpenBatch::unpack(const Slice& batch, const Budget& budget,
                                               UnderLoad under_load) {
  const RecordBatchView header = *RecordBatchView::parse(batch.bytes());
  if (header.codec() == Codec::kNone) return OpenBatch(header, Slice());
  const std::size_t left = budget.allowance.left(budget.now_us);
  if (left < budget.batch_bytes_max) return unexpected(OpenError::kOverBudget);
  const std::size_t reserved = under_load == UnderLoad::kSkip ? budget.batch_bytes_max : 0;
  const std::size_t allowed = std::min(budget.batch_bytes_max, left - reserved);
  auto records = kafka::decompress(header.codec(), header.records(), allowed);
  budget.allowance.take(records ? records->size() : allowed);
  if (records) return OpenBatch(header, std::move(*records));
  if (records.error() == kafka::UnpackError::kDamaged) return unexpected(OpenError::kDamaged);
  return unexpected(allowed < budget.batch_bytes_max ? OpenError::kOverBudget : OpenError::kTooLarge);
}

bool OpenBatch::try_each(const std::function<bool(const Record&)>& visit) const {
  return header_.for_each(header_.codec() == Codec::kNone ? header_.records() : unpacked_.bytes(), visit);
}

}  // namespace kontiki::broker::intake
