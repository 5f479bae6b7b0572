#include "broker/api/records/gap_endings.h"

#include "base/crc32c.h"
#include "model/batch_format.h"
#include "model/record_batch.h"

#include <algorithm>
#include <limits>
#include <utility>

namespace kontiki::broker {
namespace {

// kafka-python 2.0 always sends this version. It runs the application's deserializers also on the records that it skips.
constexpr std::int16_t kFetchOfOldKafkaPython = 4;

// The marker's record stands below the consumer's position, so every client skips it. Its batch reaches to the gap's end.
Slice marker_from_below(const RecordBatchView& marker, Offset from) {
  Slice moved = Slice::copy_of(marker.bytes());
  const std::span<std::byte> out = moved.writable();
  const std::int64_t delta =
      std::min<std::int64_t>(marker.base_offset() - from + 1, std::numeric_limits<std::int32_t>::max());
  stamp(out, from - 1, marker.leader_epoch());
  batch_format::store(out, batch_format::kLastOffsetDeltaAt, static_cast<std::int32_t>(delta));
  batch_format::store(out, batch_format::kCrcAt, crc32c(out.subspan(batch_format::kAttributesAt)));
  return moved;
}

}  // namespace

void withhold_gap_marker(FetchAnswer& answer) {
  if (answer.batches.empty()) return;
  const auto last = RecordBatchView::parse(answer.batches.back().bytes());
  if (!last || !last->is_control() || last->producer_id() != kNoProducer) return;
  answer.gap_marker = std::move(answer.batches.back());
  answer.batches.pop_back();
  answer.bytes -= answer.gap_marker.size();
}

void end_gap(FetchAnswer& answer, Offset from, std::int16_t version) {
  const auto add = [&answer](Slice batch) {
    answer.bytes += batch.size();
    answer.batches.push_back(std::move(batch));
  };
  if (!answer.batches.empty()) {
    if (version > kFetchOfOldKafkaPython || answer.more) return;
    const auto last = RecordBatchView::parse(answer.batches.back().bytes());
    if (last && last->base_offset() + last->last_offset_delta() + 1 < answer.next)
      add(empty_batch(answer.next - 1, 1, -1));
    return;
  }
  const auto marker = RecordBatchView::parse(answer.gap_marker.bytes());
  if (!marker) return;
  if (version > kFetchOfOldKafkaPython && from > Offset(0)) return add(marker_from_below(*marker, from));
  // kafka-go takes an empty answer below the high watermark for a broken one.
  answer.data.high_watermark = answer.data.last_stable_offset = from.value;
}

}  // namespace kontiki::broker
