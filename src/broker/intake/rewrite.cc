#include "broker/intake/rewrite.h"

#include "kafka/job_headers.h"
#include "model/record_headers.h"
#include "partition/record_times.h"

#include <algorithm>
#include <vector>

namespace kontiki::broker::intake {

// A relative delay counts from the job's timestamp, and a producer's clock may be wrong. If all jobs have such a
// delay, the batch's header can give them the broker's time, and their bytes stay.
std::optional<Slice> rewrite(const OpenBatch& batch, const Facts& facts, partition::Admission& admission) {
  const RecordBatchView& header = batch.header();
  if (facts.relative_delays == header.record_count())
    admission.max_timestamp = admission.log_append_time_ms = admission.admitted_ms;
  const bool keeps_timestamps = admission.log_append_time_ms < 0;
  const bool dates_delays = keeps_timestamps && facts.relative_delays > 0;
  const bool has_repeats = facts.unique && !facts.unique->records.empty();
  if (keeps_timestamps && header.codec() != Codec::kNone)
    admission.max_timestamp = facts.times ? std::max<std::int64_t>(facts.times->newest, -1) : -1;
  // Clients pass headers on. With its token, a job that is sent back would vanish.
  const bool has_tokens = facts.has_call_headers || (facts.unique && !facts.unique->jobs.more.tokens.empty());
  if (!dates_delays && !has_repeats && !has_tokens) return std::nullopt;

  std::vector<NewRecord> kept;
  batch.for_each([&](const OpenBatch::Record& record) {
    const std::int64_t next = admission.base_offset.value + std::ssize(kept);
    if (has_repeats && facts.unique->records[static_cast<std::size_t>(record.offset_delta)].offset != next)
      return;
    const bool is_dated = dates_delays && partition::RecordTimes::of(record).delivery_delay_ms;
    NewRecord& copy =
        kept.emplace_back(is_dated ? admission.admitted_ms : record.timestamp, record.key, record.value);
    for_each_header(record, [&](const RecordHeader& one) {
      if (!kafka::is_token_header(one.name)) copy.add(one);
    });
  });
  admission.offset_count = static_cast<std::uint32_t>(kept.size());
  admission.last_offset = admission.base_offset + std::ssize(kept) - 1;
  if (kept.empty()) return std::nullopt;
  Slice stored = batch_from(kept, {header.producer_id(), header.producer_epoch(), header.base_sequence()},
                            header.is_transactional() ? kTransactionalBatch : std::int16_t{0});
  if (keeps_timestamps)
    admission.max_timestamp =
        std::max<std::int64_t>(RecordBatchView::parse(stored.bytes())->max_timestamp(), -1);
  return stored;
}

}  // namespace kontiki::broker::intake
