// JobIndexes: how many jobs of a group wait, and for what. It reads no page, and a bounded part of the log.

#include "base/limits.h"
#include "broker/queue/job_indexes.h"
#include "broker/queue/moves/moved_batch.h"
#include "broker/replicas/partition_host.h"
#include "broker/replicas/replicas.h"
#include "broker/shard/shard_context.h"

#include <algorithm>
#include <tuple>

namespace kontiki::broker {
namespace {

constexpr std::size_t kLookedAtBytes = 4u << 10;
constexpr std::size_t kOlderReadyBytes = 256u << 10;  // for one call; the next call goes on
constexpr std::size_t kShownKeyBytesMax = 128;

// The jobs that an early release has set aside.
void count_set_aside(const PartitionHost& host, const share::Window& window, Offset read_end,
                     share::Backlog& backlog) {
  const partition::Moves& moves = host.partition().moves();
  backlog.delayed_elsewhere = std::ssize(moves.waiting());
  const std::uint64_t arrived = moves.newest_from(partition::move_stamp(host.id(), 0).id);
  for (const partition::MovePlan& plan : moves.plans())
    if (plan.number > arrived) backlog.delayed_elsewhere += std::ssize(plan.due);
  if (read_end < moves.scheduled_end())
    for (const partition::WaitingRecord& record : moves.waiting().all())
      if (record.offset >= read_end && window.part_from(record.offset).state == share::State::kAvailable)
        ++backlog.no_jobs;
}

// A ready job is *untried* if it has no ready time. Its record then tells since when it is ready.
bool is_ready_untried(const share::JobIndex& index, const share::ReadyTimes& returned, Offset job) {
  return index.first_ready(job) == job && !returned.run_of(job);
}

Offset first_ready_untried(const share::JobIndex& index, const share::ReadyTimes& returned, Offset from) {
  Offset job = index.first_ready(from);
  while (const auto run = returned.run_of(job)) job = index.first_ready(run->last + 1);
  return job;
}

}  // namespace

share::Backlog JobIndexes::backlog(const std::string& group) {
  const Place at = place_of(group);
  const bool is_ordered = at.reading.rules.is_ordered;
  const share::Now times = now();
  share::ParkedCounts parked =
      share::count_parked(at.window, at.window, times, at.reading.rules.of_keys.has_priorities);
  if (!is_ordered) parked.keys.clear();
  share::Backlog backlog = at.index.backlog(parked.keys);
  backlog.delayed += parked.delayed;
  if (const partition::JobBatches& batches = host_.partition().batches(); group == batches.group())
    backlog.followers = std::min(batches.followers().tally().waiting, backlog.delayed);
  // The lag leaves the gaps out already.
  const std::int64_t in_gaps =
      host_.partition().untouched_in_gaps(at.window, host_.log_start(), at.index.end());
  backlog.no_jobs -= std::min(backlog.no_jobs, in_gaps);
  if (at.reading.rules.needs_keys()) backlog.blocked += parked.blocked;
  if (at.reading.rules.has_key_queues())
    at.index.key_queues().count(parked.blocked_keys, parked.blocked, backlog);
  // The back-offs in memory are counted by the committed window, too.
  if (const share::Window* committed = host_.partition().share_groups().find(group))
    backlog.backing_off = share::count_parked(*committed, at.window, times).backing_off;
  if (at.reading.rules.parks)
    backlog.first_near =
        std::min(parked.first_near, at.index.first_before(at.window, times.steady_ms + share::kNearMs));
  backlog.ready_since_ms = ready_since_ms(at);
  if (backlog.blocking_jobs > 0 && backlog.blocking_key.empty()) {
    look_at(at, backlog.blocking_offset, [&](const RecordBatchView&, const RecordBatchView::Record& record) {
      at.reading.blocking_key = as_text(record.key.value_or(Bytes())).substr(0, kShownKeyBytesMax);
    });
    backlog.blocking_key = at.reading.blocking_key;
  }
  if (at.reading.rules.delays) count_set_aside(host_, at.window, at.index.end(), backlog);
  return backlog;
}

std::int64_t JobIndexes::ready_since_ms(const Place& at) {
  std::int64_t oldest_ms = untried_since_ms(at);
  const std::int64_t wall_ahead_ms = shard_.clock().wall_ms() - steady_ms();
  for (const auto& [first, run] : leader_.ready_times(at.group).runs()) {
    const std::int64_t since_ms = run.since_ms + wall_ahead_ms;
    if ((oldest_ms < 0 || since_ms < oldest_ms) &&
        at.index.first_ready(std::max(first, host_.log_start())) <= run.last)
      oldest_ms = since_ms;
  }
  return oldest_ms;
}

std::int64_t JobIndexes::untried_since_ms(const Place& at) {
  const share::ReadyTimes& returned = leader_.ready_times(at.group);
  Offset first = first_ready_untried(at.index, returned, host_.log_start());
  Reading& reading = at.reading;
  // The oldest job may have a low level, and be parked.
  if (reading.rules.of_keys.has_priorities)
    first = std::min(first, std::max(reading.pager->first_ready(at.window, now()), host_.log_start()));
  if (first >= end_of(reading.rules)) return -1;
  const auto begin_search = [&](const RecordBatchView& batch, const RecordBatchView::Record& record) {
    const auto times = partition::JobTimes::of(host_.id(), batch, record, partition::RecordTimes::of(record));
    reading.first_ready = reading.oldest_ready = first;
    reading.ready_since_ms = std::max(times.timestamp_ms, reading.rules.delays ? times.due_ms : 0);
    reading.older_from = reading.ready_since_ms > times.timestamp_ms ? first + 1 : share::kOffsetMax;
  };
  if (first != reading.first_ready || !is_ready_untried(at.index, returned, reading.oldest_ready))
    look_at(at, first, begin_search);
  find_older_ready(at);
  return reading.ready_since_ms;
}

// A delayed job becomes ready after later ones. The search ends at a job that was written after the oldest became ready.
void JobIndexes::find_older_ready(const Place& at) {
  const share::ReadyTimes& returned = leader_.ready_times(at.group);
  Reading& reading = at.reading;
  for (std::size_t bytes = 0; bytes < kOlderReadyBytes; bytes += kLookedAtBytes / 8) {
    reading.older_from =
        first_ready_untried(at.index, returned, std::max(reading.older_from, host_.log_start()));
    if (reading.older_from >= end_of(reading.rules)) return;
    const Stretch stretch = read_log(reading.rules, reading.older_from, 1);
    if (!stretch.was_read()) return;
    reading.older_from = stretch.end;
    if (stretch.batches.empty()) continue;
    const RecordBatchView batch = *RecordBatchView::parse(stretch.batches.front().payload.bytes());
    const auto compare = [&](const RecordBatchView::Record& record) {
      const Offset job = batch.base_offset() + record.offset_delta;
      if (!is_ready_untried(at.index, returned, job)) return true;
      const auto times =
          partition::JobTimes::of(host_.id(), batch, record, partition::RecordTimes::of(record));
      if (const std::int64_t since_ms = std::max(times.timestamp_ms, times.due_ms);
          since_ms > 0 && since_ms < reading.ready_since_ms) {
        reading.oldest_ready = job;
        reading.ready_since_ms = since_ms;
      }
      if (times.timestamp_ms >= reading.ready_since_ms) reading.older_from = share::kOffsetMax;
      return reading.older_from != share::kOffsetMax;
    };
    bytes += shard_.replicas()
                 .recent_batches()
                 .unpack_each(batch, limits::kRequestBytesMax, compare)
                 .value_or(kOlderReadyBytes);
  }
}

// A record that only the disk has is loaded for the next call, and the previous answer stays until then.
void JobIndexes::look_at(
    const Place& at, Offset offset,
    const std::function<void(const RecordBatchView&, const RecordBatchView::Record&)>& visit) {
  const Stretch stretch = read_log(at.reading.rules, offset, kLookedAtBytes);
  if (stretch.batches.empty()) return;
  const RecordBatchView batch = *RecordBatchView::parse(stretch.batches.front().payload.bytes());
  const auto visit_first = [&](Offset found, const RecordBatchView::Record& record) {
    if (found < offset) return offset;
    visit(batch, record);
    return offset_behind(batch);
  };
  if (batch.codec() == Codec::kNone) {
    visit_chosen(batch, std::max(offset, batch.base_offset()), visit_first);
    return;
  }
  const auto wants_more = [&](const RecordBatchView::Record& record) {
    return visit_first(batch.base_offset() + record.offset_delta, record) < offset_behind(batch);
  };
  // A batch that cannot be unpacked has nothing to show.
  std::ignore = shard_.replicas().recent_batches().unpack_each(batch, limits::kRequestBytesMax, wants_more);
}

}  // namespace kontiki::broker
