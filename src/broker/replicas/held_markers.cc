#include "broker/replicas/held_markers.h"

#include "model/record_batch.h"
#include "model/transaction.h"

#include <algorithm>

namespace kontiki::broker {
namespace {

Slice marker_at(Offset offset, const TransactionEvent& event, std::int64_t timestamp_ms,
                const partition::Partition& partition) {
  const Slice built = build_end_marker(event, timestamp_ms);
  Buffer marker(built.size());
  copy_bytes(built.bytes(), marker.data());
  stamp(marker.span(), offset, partition.leader_epoch_of_offset(offset));
  return marker;
}

}  // namespace

void add_held_markers(Stretch& stretch, Offset from, Isolation isolation, const LogStart& start,
                      const partition::Partition& partition) {
  for (Entry& entry : stretch.batches) {
    if (isolation != Isolation::kReadCommitted || entry.header.index > start.index) break;
    const auto batch = RecordBatchView::parse(entry.payload.bytes());
    if (!batch || batch->is_control() || partition.has_committed_records(*batch)) continue;
    const TransactionEvent abort{.kind = TransactionEvent::Kind::kAbort,
                                 .producer = batch->producer_id(),
                                 .epoch = batch->producer_epoch()};
    stretch.bytes -= entry.payload.size();
    entry.payload = marker_at(entry.header.next_offset() - 1, abort, batch->max_timestamp(), partition);
    stretch.bytes += entry.payload.size();
  }
  if (!stretch.was_read() || !stretch.batches.empty() || stretch.more || stretch.end <= from) return;
  stretch.batches.push_back(
      {.header = {},
       .payload = marker_at(stretch.end - 1, {.kind = TransactionEvent::Kind::kCommit}, 0, partition)});
  stretch.bytes += stretch.batches.back().payload.size();
}

}  // namespace kontiki::broker
