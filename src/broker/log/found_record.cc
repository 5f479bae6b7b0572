#include "broker/log/found_record.h"

#include "kafka/compression.h"
#include "model/record_batch.h"

#include <algorithm>

namespace kontiki::broker {
namespace {

// Calls `visit` with the records of a found batch from offset `from` on; it returns whether to go on. False
// if the records cannot be read one by one within the allowance, or have no times of their own: then the
// batch stands for them all.
template <class Visit>
bool visit_records(const storage::TimestampOffset& found, Offset from, const Effort& effort, Visit visit) {
  const auto batch = RecordBatchView::parse(found.batch.bytes());
  if (!batch || batch->is_log_append_time()) return false;
  const auto visit_left = [&](const RecordBatchView::Record& record) {
    const Offset offset = found.header.base_offset + record.offset_delta;
    return offset < from || visit(FoundRecord{offset, record.timestamp});
  };
  if (batch->codec() == Codec::kNone) {
    batch->for_each(visit_left);
    return true;
  }
  const std::size_t allowed = std::min(effort.bytes_max, effort.allowance.left(effort.now_us));
  const auto records = kafka::decompress(batch->codec(), batch->records(), allowed);
  effort.allowance.take(records ? records->size() : allowed);
  if (records) batch->for_each(records->bytes(), visit_left);
  return records.has_value();
}

}  // namespace

FoundRecord whole_batch(const storage::TimestampOffset& found, Offset from) {
  return {std::max(found.header.base_offset, from), found.timestamp};
}

std::optional<FoundRecord> first_record_since(const storage::TimestampOffset& found, std::int64_t timestamp,
                                              Offset from, const Effort& effort) {
  std::optional<FoundRecord> first;
  const bool readable = visit_records(found, from, effort, [&](const FoundRecord& record) {
    if (record.timestamp >= timestamp) first = record;
    return !first;
  });
  return readable ? first : whole_batch(found, from);
}

std::optional<FoundRecord> newest_record(const storage::TimestampOffset& found, Offset from,
                                         const Effort& effort) {
  std::optional<FoundRecord> newest;
  const bool readable = visit_records(found, from, effort, [&](const FoundRecord& record) {
    if (!newest || record.timestamp > newest->timestamp) newest = record;
    return true;
  });
  return readable ? newest : whole_batch(found, from);
}

}  // namespace kontiki::broker
