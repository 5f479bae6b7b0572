#include "broker/queue/sharing/tries_reader.h"

#include "base/limits.h"
#include "base/log.h"
#include "broker/queue/batch_cutter.h"
#include "broker/replicas/log_walk.h"
#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"
#include "kafka/compression.h"
#include "kafka/job_headers.h"
#include "share/offset_set.h"

#include <algorithm>
#include <functional>
#include <memory>
#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::int64_t kReadOwnTriesUs = 30'000'000;

}  // namespace

TriesReader::TriesReader(const SharePart& base) : SharePart(base) {
  read_locked();
}

void TriesReader::note(Offset job, const RecordBatchView::Record& record) {
  if (const std::int64_t tries = kafka::own_tries_of(record); tries > 1) log_.own_tries().note(job, tries);
}

void TriesReader::delivered(ShareAnswer& answer) {
  if (answer.acquired.empty()) return;
  answer.grants_own_tries = grants_own_tries();
  share::OffsetSet again;
  for (const share::Part& part : answer.acquired)
    if (answer.grants_own_tries && part.deliveries > 1) again.insert(part.first, part.last);
  if (again.empty()) return;
  log_.own_tries().forget_unlocked(log_.live());
  // The answer needs the cut anyway, and the rest of a batch may be long.
  for (; answer.cut_batches < answer.batches.size(); ++answer.cut_batches) {
    Slice& batch = answer.batches[answer.cut_batches];
    batch = shard_.batch_cutter().cut(host_.id(), batch, answer.acquired);
  }
  for (const Slice& bytes : answer.batches) {
    const RecordBatchView batch = *RecordBatchView::parse(bytes.bytes());
    const auto visit = [&](const RecordBatchView::Record& record) {
      const Offset job = batch.base_offset() + record.offset_delta;
      if (again.run_of(job)) note(job, record);
      return true;
    };
    // No worker can read a batch that does not unpack, so its jobs keep the queue's tries.
    (void)kafka::unpack_each(batch, limits::kRequestBytesMax, std::cref(visit));
  }
}

void TriesReader::read_locked() {
  if (!grants_own_tries()) return;
  const auto jobs = std::make_shared<share::OffsetSet>();
  for (const auto& [group, window] : log_.live().windows())
    for (const auto& [member, held] : window.held())
      for (const Offset first : held.ranges)
        if (const auto& lock = window.ranges().at(first);
            lock.deliveries >= host_.queue_settings().rules->tries)
          for (Offset job = first; job <= lock.last; ++job)
            if (log_.own_tries().of(job) == 0 && !jobs->run_of(job)) jobs->insert(job, job);
  if (jobs->empty()) return;
  const auto next = [jobs](const PartitionHost&, Offset from) {
    const auto run = jobs->next(from);
    return run ? std::max(run->first, from) : share::kOffsetMax;
  };
  const auto visit = [this, jobs, lead = log_.lifetime()](Offset job, const RecordBatchView::Record& record) {
    if (lead.expired()) return false;
    if (jobs->run_of(job)) note(job, record);
    return true;
  };
  const auto done = [this, lead = log_.lifetime()](PartitionHost*, kafka::ErrorCode error) {
    if (lead.expired()) return;
    if (error != kafka::ErrorCode::kNone)
      log(LogLevel::kWarning,
          "Partition {}-{} cannot read the jobs that workers hold. Until their next delivery they have only the "
          "tries of their queue.",
          host_.name().topic, host_.name().partition);
    log_.end_reading();
  };
  log_.begin_reading();
  walk_log(shard_, host_.id(),
           {Offset(0), host_.partition().high_watermark(), shard_.clock().monotonic_us() + kReadOwnTriesUs,
            next, visit, done});
}

}  // namespace kontiki::broker
