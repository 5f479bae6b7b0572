#include "backup/saving/batch_census.h"

#include "model/record_batch.h"

#include <algorithm>

namespace kontiki::backup {
namespace {

// The key of a marker ends with its type, and 0 is an abort.
bool marks_abort(const RecordBatchView& marker) {
  bool aborts = false;
  const bool is_sound = marker.for_each(marker.records(), [&](const RecordBatchView::Record& record) {
    aborts = record.key && as_text(*record.key).ends_with('\0');
    return true;
  });
  return is_sound && aborts;
}

}  // namespace

bool has_removed_records(Bytes batches, std::int64_t from, std::int64_t to) {
  while (from < to) {
    const auto batch = RecordBatchView::parse(batches);
    if (!batch || batch->base_offset().value > from) return true;
    if (batch->record_count() <= batch->last_offset_delta()) return true;
    // A broker puts a marker without a producer in place of a gap at the end of the log.
    if (batch->is_control() && batch->producer_id() == kNoProducer) return true;
    from = batch->base_offset().value + batch->last_offset_delta() + 1;
    batches = batches.subspan(batch->size());
  }
  return false;
}

void CodecCount::add(Bytes batches) {
  while (const auto batch = RecordBatchView::parse(batches)) {
    if (!batch->is_control()) records_[batch->codec()] += batch->record_count();
    batches = batches.subspan(batch->size());
  }
}

Codec CodecCount::usual() const {
  return std::ranges::max_element(records_, {}, [](const auto& one) { return one.second; })->first;
}

void CommittedCount::add(Bytes batches, std::int64_t to) {
  while (const auto batch = RecordBatchView::parse(batches)) {
    if (batch->base_offset().value >= to) return;
    batches = batches.subspan(batch->size());
    const std::int64_t producer = batch->producer_id().value;
    if (!batch->is_control())
      (batch->is_transactional() ? open_[producer] : records_) += batch->record_count();
    else if (const auto ended = open_.extract(producer); ended && !marks_abort(*batch))
      records_ += ended.mapped();
  }
}

}  // namespace kontiki::backup
