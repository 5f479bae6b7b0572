#include "model/chosen_records.h"

#include "model/batch_format.h"

namespace kontiki {

bool has_plain_places(const RecordBatchView& batch) {
  return batch.codec() == Codec::kNone && batch.record_count() - 1 == batch.last_offset_delta();
}

bool for_chosen(const RecordBatchView& batch, std::int64_t first,
                const std::function<std::int64_t(const RecordBatchView::Record&)>& visit) {
  batch_format::RecordReader in(batch.records());
  const std::int64_t count = batch.record_count();
  for (std::int64_t place = 0, wanted = first; wanted < count; ++place) {
    for (; place < wanted && in.ok(); ++place) in.take(static_cast<std::size_t>(in.varint32()));
    RecordBatchView::Record record;
    if (!batch_format::read_whole_record(in, batch.base_timestamp(), record) || record.offset_delta != place)
      return false;
    wanted = visit(record);
  }
  return true;
}

}  // namespace kontiki
