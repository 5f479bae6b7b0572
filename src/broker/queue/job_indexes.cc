#include "broker/queue/job_indexes.h"

#include "base/limits.h"
#include "broker/queue/due_clock.h"
#include "broker/queue/moved_batch.h"
#include "broker/replicas/partition_host.h"
#include "broker/replicas/replicas.h"
#include "broker/shard/shard_context.h"
#include "kafka/dead_letter.h"
#include "kafka/job_headers.h"

#include <algorithm>

namespace kontiki::broker {
namespace {

constexpr std::size_t kIndexReadBytes = 64u << 10;  // at once
constexpr std::size_t kIndexStepBytes = 1u << 20;   // of one Step
constexpr std::size_t kOneRecordBytes = 4u << 10;
constexpr std::int64_t kClockStepMs = 1'000;

// A letter keeps the headers of its job, and must not expire by them.
bool is_dead_letter(const RecordBatchView& batch, const RecordBatchView::Record& record) {
  return partition::move_number(batch) &&
         kafka::last_header(record, std::string(kafka::kShareLetterPrefix) + "offset");
}

}  // namespace

JobIndexes::JobIndexes(ShardContext& shard, PartitionHost& host, share::Leader& leader,
                       const std::deque<Slice>& uncommitted, WakeUp& wake_up)
    : shard_(shard), host_(host), leader_(leader), uncommitted_(uncommitted), wake_up_(wake_up) {}

share::JobIndex* JobIndexes::current(const std::string& group, const metadata::GroupSettings& settings) {
  const metadata::QueueSettings& topic = host_.queue_settings();
  const Rules rules{.is_ordered = settings.is_ordered,
                    .delays = topic.delays_jobs(),
                    .has_ttl = topic.obeys_ttl(),
                    .reads_committed = settings.reads_committed};
  if (!(rules.is_ordered || rules.delays || rules.has_ttl) || leader_.live().find(group) == nullptr) {
    leader_.drop_index(group);
    return nullptr;
  }
  Reading& reading = readings_[group];
  const share::JobIndex* index = leader_.index(group);
  const Clocks now = clocks();
  const bool has_waits = index != nullptr && index->delayed() > 0;
  // The waits were measured by a clock that was behind, and may be shorter.
  const bool has_stepped = now.wall_ms - reading.clocks.wall_ms > kClockStepMs ||
                           now.due_ms - reading.clocks.due_ms > kClockStepMs;
  if (index == nullptr || reading.rules != rules || (has_waits && has_stepped)) {
    leader_.index_anew(group);
    reading = {.rules = rules, .clocks = now};
  } else if (has_waits) {
    reading.clocks = {std::min(reading.clocks.wall_ms, now.wall_ms),
                      std::min(reading.clocks.due_ms, now.due_ms)};
  } else {
    reading.clocks = now;
  }
  advance(place_of(group));
  return leader_.index(group);
}

void JobIndexes::forget_ended() {
  std::erase_if(readings_, [&](const auto& entry) { return leader_.index(entry.first) == nullptr; });
}

JobIndexes::Place JobIndexes::place_of(const std::string& group) {
  return {group, readings_.at(group), *leader_.index(group), *leader_.live().find(group)};
}

Offset JobIndexes::end_of(const Rules& rules) const {
  return rules.reads_committed ? host_.partition().last_stable_offset() : host_.partition().high_watermark();
}

// ---- reading --------------------------------------------------------------------------------------------

Stretch JobIndexes::read_log(const Rules& rules, Offset from, std::size_t bytes) {
  return Cursor(host_.partition_log(), from, isolation_of(rules.reads_committed), &wake_up_).next({bytes});
}

JobIndexes::Read JobIndexes::read(const std::string& group, std::int64_t wanted, std::size_t bytes_max) {
  const Place at = place_of(group);
  Read result;
  at.index.add_none(at.window, host_.log_start() - 1);
  for (std::size_t bytes = 0;;) {
    if (!at.reading.rules.is_ordered && at.index.end() >= host_.plain_from())
      at.index.add_plain(at.window, host_.partition().log_end_offset() - 1);
    if (!wants_more(at, wanted)) break;
    result.is_cut_short = bytes >= bytes_max;
    if (result.is_cut_short || !read_step(at, result, bytes)) break;
    advance(at);
  }
  return result;
}

bool JobIndexes::wants_more(const Place& at, std::int64_t wanted) {
  Reading& reading = at.reading;
  for (; !reading.ahead.empty() && reading.ahead.front().end <= at.window.end(); reading.ahead.pop_front())
    reading.ahead_bytes -= reading.ahead.front().bytes;
  if (at.index.ready() >= wanted || at.index.size() >= kEntriesMax) return false;
  return at.index.ready() == 0 ||
         (at.index.size() - at.index.delayed() < kLookAhead && reading.ahead_bytes < kLookAheadBytes);
}

bool JobIndexes::read_step(const Place& at, Read& result, std::size_t& bytes) {
  if (const share::Part part = at.window.part_from(at.index.end()); part.state == share::State::kFinished)
    at.index.add_none(at.window, part.last);
  const Offset from = at.index.end(), end = end_of(at.reading.rules);
  if (from < at.reading.opaque_end) return add_opaque(at);
  std::size_t looked_at = 0;
  if (from < end) {
    const Stretch stretch = read_log(at.reading.rules, from, kIndexReadBytes);
    result.pending = stretch.pending;
    if (!stretch.was_read()) return false;
    const bool is_whole = std::ranges::all_of(stretch.batches, [&](const Entry& entry) {
      const RecordBatchView batch = *RecordBatchView::parse(entry.payload.bytes());
      if (looked_at >= kIndexStepBytes) return false;
      looked_at += add(at, batch);
      return at.index.end() >= offset_behind(batch);
    });
    if (is_whole) at.index.add_none(at.window, stretch.end - 1);
  } else if (end == host_.partition().high_watermark()) {
    // A decision about these batches stands behind them in the log.
    const auto next = std::ranges::partition_point(uncommitted_, [&](const Slice& payload) {
      return offset_behind(*RecordBatchView::parse(payload.bytes())) <= from;
    });
    if (next == uncommitted_.end()) return false;
    const RecordBatchView batch = *RecordBatchView::parse(next->bytes());
    if (batch.base_offset() > from || (batch.is_transactional() && at.reading.rules.reads_committed))
      return false;
    looked_at = add(at, batch);
  } else {
    return false;
  }
  bytes += std::max(looked_at, kOneRecordBytes / 8);
  std::deque<Step>& ahead = at.reading.ahead;
  if (ahead.empty() || ahead.back().bytes >= kIndexStepBytes) ahead.emplace_back();
  ahead.back() = {at.index.end(), ahead.back().bytes + looked_at};
  at.reading.ahead_bytes += looked_at;
  return true;
}

// The value is how many bytes were looked at. The index ends within the batch if it is full, or the batch is opaque.
std::size_t JobIndexes::add(const Place& at, const RecordBatchView& batch) {
  const Offset last = offset_behind(batch) - 1;
  const bool has_jobs =
      host_.partition_log().has_records(batch, isolation_of(at.reading.rules.reads_committed));
  at.index.add_none(at.window, has_jobs ? batch.base_offset() - 1 : last);
  if (at.index.end() > last) return batch.size();
  witness_ms_ = std::max(witness_ms_, batch.max_timestamp());
  bool is_full = false;
  const auto unpacked = shard_.replicas().recent_batches().unpack_each(
      batch, limits::kRequestBytesMax, [&](const RecordBatchView::Record& record) {
        is_full = at.index.size() >= kEntriesMax + kLookAhead;
        if (!is_full) add(at, batch, record);
        return !is_full;
      });
  if (!unpacked) at.reading.opaque_end = last + 1;
  if (unpacked && !is_full) at.index.add_none(at.window, last);
  return unpacked.value_or(kIndexStepBytes);
}

void JobIndexes::add(const Place& at, const RecordBatchView& batch, const RecordBatchView::Record& record) {
  const Offset offset = batch.base_offset() + record.offset_delta;
  if (offset < at.index.end()) return;
  const Rules& rules = at.reading.rules;
  const auto headers = partition::RecordTimes::of(record);
  auto times = partition::JobTimes::of(host_.id(), batch, record, headers);
  if (!rules.delays) times = {.timestamp_ms = times.timestamp_ms};
  if (times.is_set_aside) at.reading.set_aside_end = offset + 1;
  if (times.is_set_aside || (partition::move_number(batch) && !kafka::is_for_group(record, at.group))) return;
  share::Job job;
  if (times.due_ms > 0) {
    const std::int64_t left_ms = wait_left_ms(times, !headers.delivery_time_ms);
    if (left_ms > 0) job.due_ms = steady_ms() + left_ms;
  }
  if (rules.is_ordered) job.key = record.key.transform(as_text);
  if (rules.has_ttl && headers.ttl_ms && !is_dead_letter(batch, record))
    job.expires_ms =
        partition::expires_ms(headers, times.timestamp_ms, times.due_ms).value_or(job.expires_ms);
  at.index.add(at.window, offset, job);
}

// A record of a batch that cannot be unpacked has no times, and counts as having every key.
bool JobIndexes::add_opaque(const Place& at) {
  const bool is_ordered = at.reading.rules.is_ordered;
  if (is_ordered && at.window.start() < at.index.end()) return false;
  at.index.add_plain(at.window, is_ordered ? at.index.end() : at.reading.opaque_end - 1);
  return true;
}

Offset JobIndexes::passable_end(const std::string& group) const {
  const Offset scheduled_end = host_.partition().moves().scheduled_end();
  return readings_.at(group).set_aside_end <= scheduled_end ? share::kOffsetMax : scheduled_end;
}

// ---- time -----------------------------------------------------------------------------------------------

std::int64_t JobIndexes::steady_ms() const {
  return shard_.clock().monotonic_us() / 1000;
}

JobIndexes::Clocks JobIndexes::clocks() {
  return {shard_.clock().wall_ms() - steady_ms(), shard_.due_clock().now_ms(witness_ms_) - steady_ms()};
}

// The job is in the log, so its whole delay is the most that can be left, whatever the clocks say. That covers a due
// clock that has not settled, and a timestamp from a broker whose clock was ahead. A producer's timestamp may lie ahead.
std::int64_t JobIndexes::wait_left_ms(const partition::JobTimes& times, bool is_relative) {
  const std::int64_t left_ms =
      times.due_ms - std::max(shard_.due_clock().now_ms(witness_ms_) - 1, times.timestamp_ms);
  return is_relative ? left_ms : std::max(left_ms, times.due_ms - shard_.clock().wall_ms());
}

void JobIndexes::advance(const Place& at) {
  const bool may_expire = at.index.next_expiry_ms() != share::kNoDeadline;
  at.index.advance(at.window, steady_ms(), may_expire ? shard_.due_clock().now_ms(witness_ms_) : 0);
}

std::int64_t JobIndexes::next_change_in_ms(const std::string& group) {
  const share::JobIndex& index = *leader_.index(group);
  const auto wait_ms = [](std::int64_t last_ms, std::int64_t now_ms) {
    return last_ms == share::kNoDeadline ? last_ms : std::max<std::int64_t>(last_ms + 1 - now_ms, 1);
  };
  return std::min(wait_ms(index.next_due_ms(), steady_ms()),
                  wait_ms(index.next_expiry_ms(), shard_.due_clock().now_ms(witness_ms_)));
}

// ---- counts ---------------------------------------------------------------------------------------------

share::Backlog JobIndexes::backlog(const std::string& group) {
  const Place at = place_of(group);
  share::Backlog backlog = at.index.backlog();
  backlog.ready_since_ms = ready_since_ms(at);
  if (!at.reading.rules.delays) return backlog;
  const partition::Moves& moves = host_.partition().moves();
  backlog.delayed_elsewhere = std::ssize(moves.waiting());
  const std::uint64_t arrived = moves.newest_from(partition::move_stamp(host_.id(), 0).id);
  for (const partition::MovePlan& plan : moves.plans())
    if (plan.number > arrived) backlog.delayed_elsewhere += std::ssize(plan.due);
  if (at.index.end() < moves.scheduled_end())
    for (const partition::WaitingRecord& record : moves.waiting().all())
      if (record.offset >= at.index.end() &&
          at.window.part_from(record.offset).state == share::State::kAvailable)
        ++backlog.no_jobs;
  return backlog;
}

// A record that only the disk has is loaded for the next call, and the previous answer stays until then.
std::int64_t JobIndexes::ready_since_ms(const Place& at) {
  Offset first = share::kOffsetMax;
  for (const share::OffsetSet* ready : {&at.index.fresh(), &at.index.again()})
    if (const auto run = ready->next(host_.log_start())) first = std::min(first, run->first);
  Reading& reading = at.reading;
  if (first >= end_of(reading.rules)) return -1;
  if (first == reading.first_ready) return reading.ready_since_ms;
  const Stretch stretch = read_log(reading.rules, first, kOneRecordBytes);
  if (stretch.batches.empty()) return reading.ready_since_ms;
  const RecordBatchView batch = *RecordBatchView::parse(stretch.batches.front().payload.bytes());
  reading.first_ready = first;
  reading.ready_since_ms = batch.max_timestamp();
  visit_chosen(
      batch, std::max(first, batch.base_offset()), [&](Offset offset, const RecordBatchView::Record& record) {
        if (offset < first) return first;
        const auto times =
            partition::JobTimes::of(host_.id(), batch, record, partition::RecordTimes::of(record));
        reading.ready_since_ms = std::max(times.timestamp_ms, reading.rules.delays ? times.due_ms : 0);
        return offset_behind(batch);
      });
  return reading.ready_since_ms;
}

}  // namespace kontiki::broker
