#include "broker/queue/sharing/try_meter.h"

#include "broker/queue/batch_cutter.h"
#include "broker/queue/figures/queue_tally.h"
#include "broker/queue/queues.h"
#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"
#include "kafka/compression.h"
#include "model/job_name.h"
#include "partition/record_times.h"

#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

namespace kontiki::broker {
namespace {

constexpr std::size_t kMeteredNameBytesMax = 256;
constexpr std::size_t kMeteredBatchBytesMax = 4u << 20;
constexpr std::size_t kUnpackedBytesPerRead = 256;

}  // namespace

bool TryMeter::is_of_queue() const {
  return group_ == host_.name().topic;
}

QueueTally& TryMeter::tally() {
  if (tally_ != nullptr) return *tally_;
  tally_ = std::make_shared<QueueTally>();
  const auto place = shard_.cluster().partition(host_.id());
  if (!place) return *tally_;
  Queues& queues = shard_.queues();
  tally_ = is_of_queue()
               ? queues.tallies().try_emplace(place->topic->id, tally_).first->second
               : queues.subscription_tallies().try_emplace({place->topic->id, group_}, tally_).first->second;
  return *tally_;
}

void TryMeter::delivered(ShareAnswer& answer) {
  const std::int64_t at_ms = now_ms();
  if (const share::Window* window = log_.window(group_)) running_.sweep(*window);
  for (const share::Part& part : answer.acquired) running_.begin(part.first, {part.last, at_ms});
  if (std::exchange(second_, at_ms / 1000) != at_ms / 1000) reads_left_ = kReadsPerSecond;
  if (reads_left_ <= 0 || !is_of_queue()) return;
  std::vector<share::Part> sorted;
  if (!std::ranges::is_sorted(answer.acquired, {}, &share::Part::first)) {
    sorted = answer.acquired;
    std::ranges::sort(sorted, {}, &share::Part::first);
  }
  for (std::size_t i = 0; i < answer.batches.size() && reads_left_ > 0; ++i) {
    Slice& batch = answer.batches[i];
    if (i == answer.cut_batches) {
      batch = shard_.batch_cutter().cut(host_.id(), batch, answer.acquired);
      ++answer.cut_batches;
    }
    read_jobs(*RecordBatchView::parse(batch.bytes()), sorted.empty() ? answer.acquired : sorted, at_ms);
  }
}

void TryMeter::read_jobs(const RecordBatchView& batch, std::span<const share::Part> rising,
                         std::int64_t at_ms) {
  const std::int64_t wall_ms = shard_.clock().wall_ms();
  const Offset base = batch.base_offset();
  Offset first = kNoOffset;
  RunningTries::Run alike{kNoOffset, at_ms};
  const auto keep_name = [&] {
    if (!alike.name.empty()) running_.begin(first, alike);
  };
  const auto visit = [&](const RecordBatchView::Record& record) {
    --reads_left_;
    const Offset job = base + record.offset_delta;
    const auto part = std::ranges::lower_bound(rising, job, {}, &share::Part::last);
    if (part == rising.end()) return false;
    if (part->first > job) return true;
    const std::string_view name =
        quoted_job_name(as_text(record.value.value_or(Bytes())), kMeteredNameBytesMax);
    if (name != alike.name || job != alike.last + 1) {
      keep_name();
      first = job;
      alike.name = name;
    }
    alike.last = job;
    // A snoozed, returned or woken job comes with the same count again.
    const partition::TryLog& tries = host_.tries();
    if (part->deliveries != 1 || tries.histories().next(job) == job || tries.started_ms(job) >= 0 ||
        host_.partition().steps().has_waits(job))
      return true;
    const auto headers = partition::RecordTimes::of(record);
    const auto times = partition::JobTimes::of(host_.id(), batch, record, headers);
    // The record of a follower does not tell since when it is ready.
    if (times.timestamp_ms < 0 || headers.is_follower) return true;
    const std::int64_t wait_ms = wall_ms - std::max(times.timestamp_ms, times.due_ms);
    tally().fresh.waits.record(wait_ms, 1);
    if (stats_.wants_wait(at_ms)) stats_.add_wait(wait_ms, at_ms);
    return true;
  };
  const auto bytes = kafka::unpack_each(batch, kMeteredBatchBytesMax, std::cref(visit));
  keep_name();
  if (batch.codec() != Codec::kNone)
    reads_left_ -= static_cast<std::int64_t>(bytes.value_or(kMeteredBatchBytesMax) / kUnpackedBytesPerRead);
}

std::int64_t TryMeter::logged_run_ms(Offset job) const {
  const std::int64_t started_ms = is_of_queue() ? host_.tries().started_ms(job) : -1;
  return started_ms < 0 ? -1 : std::max<std::int64_t>(shard_.clock().wall_ms() - started_ms, 0);
}

void TryMeter::ended(Offset first, Offset last, bool has_succeeded) {
  const std::int64_t at_ms = now_ms(), all = last - first + 1;
  QueueTally& counted = tally();
  (has_succeeded ? counted.totals.succeeded : counted.totals.failed) += all;
  ShareMetrics& metrics = shard_.metrics().share;
  if (is_of_queue())
    (has_succeeded ? metrics.tries_succeeded : metrics.tries_failed) += static_cast<std::uint64_t>(all);
  stats_.count({.succeeded = has_succeeded ? all : 0, .failed = has_succeeded ? 0 : all}, at_ms);
  while (first <= last) {
    const RunningTries::Run* run = running_.find(first);
    // Only the log knows the start of a try that an earlier leader has handed out.
    const std::int64_t run_ms = run != nullptr ? at_ms - run->started_ms : logged_run_ms(first);
    const Offset behind = (run != nullptr ? std::min(run->last, last) : first) + 1;
    const auto tries = static_cast<std::uint64_t>(behind - first);
    first = behind;
    const auto count_in = [&](TryFigures& figures) {
      (has_succeeded ? figures.succeeded : figures.failed) += tries;
      if (run_ms >= 0) figures.runs.record(run_ms, tries);
    };
    count_in(counted.fresh.all);
    if (run_ms >= 0) counted.run_times.record(run_ms, tries);
    if (run == nullptr) continue;
    auto& names = counted.fresh.names;
    if (const std::string& name = run->name;
        !name.empty() && (names.size() < QueueTally::kNamesMax || names.contains(name)))
      count_in(names[name]);
  }
}

void TryMeter::acknowledged(std::span<const share::Acknowledgement> valid) {
  using enum share::AcknowledgeType;
  const Offset start = std::max(log_.window(group_)->start(), host_.log_start());
  for (const share::Acknowledgement& one : valid)
    for (auto from = one.types.begin(); from != one.types.end();) {
      const auto to = std::find_if(from, one.types.end(), [&](std::int8_t other) { return other != *from; });
      const Offset first = std::max(one.first + (from - one.types.begin()), start);
      const Offset last = to == one.types.end() ? one.last : one.first + (to - one.types.begin()) - 1;
      const auto type = static_cast<share::AcknowledgeType>(*from);
      if (first <= last && type != kGap && type != kRenew) ended(first, last, type == kAccept);
      from = to;
    }
}

}  // namespace kontiki::broker
