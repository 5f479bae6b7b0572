// JobIndexes: the keys of jobs that were parked without one, before the queue had order, limits for keys or fairness.

#include "base/limits.h"
#include "broker/queue/job_indexes.h"
#include "broker/queue/moves/moved_batch.h"
#include "broker/replicas/partition_host.h"
#include "broker/replicas/replicas.h"
#include "broker/shard/shard_context.h"

#include <algorithm>

namespace kontiki::broker {
namespace {

constexpr std::size_t kKeysReadBytes = 16u << 10;  // at once

}  // namespace

// An offset without a readable record counts as a job without a key. A take then finds out what it is.
void JobIndexes::read_keys(const Place& at, std::size_t bytes_max, Read& result) {
  const std::set<Offset>& unread = at.index.unread();
  const auto give_up_below = [&](Offset end) {
    while (!unread.empty() && *unread.begin() < end)
      at.index.identify(at.window, *unread.begin(), std::nullopt);
  };
  give_up_below(host_.log_start());
  for (std::size_t bytes = 0; !unread.empty(); bytes += kKeysReadBytes / 16) {
    result.is_cut_short = bytes >= bytes_max;
    if (result.is_cut_short) return;
    const Offset from = *unread.begin();
    const Stretch stretch = read_log(at.reading.rules, from, kKeysReadBytes);
    result.pending = stretch.pending;
    result.is_damaged = stretch.error == kafka::ErrorCode::kKafkaStorageError;
    if (!stretch.was_read() || stretch.end <= from) return;
    for (const Entry& entry : stretch.batches) {
      const RecordBatchView batch = *RecordBatchView::parse(entry.payload.bytes());
      if (unread.empty() || *unread.begin() >= offset_behind(batch)) continue;
      const auto unpacked = shard_.replicas().recent_batches().unpack_each(
          batch, limits::kRequestBytesMax, [&](const RecordBatchView::Record& record) {
            at.index.identify(at.window, batch.base_offset() + record.offset_delta,
                              record.key.transform(as_text));
            return true;
          });
      bytes += unpacked.value_or(batch.size());
      give_up_below(offset_behind(batch));
    }
    give_up_below(stretch.end);
  }
}

}  // namespace kontiki::broker
