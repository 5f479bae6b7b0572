#include "broker/queue/job_indexes.h"

#include "base/limits.h"
#include "broker/queue/moves/delivery_id.h"
#include "broker/queue/moves/moved_batch.h"
#include "broker/queue/queues.h"
#include "broker/replicas/partition_host.h"
#include "broker/replicas/replicas.h"
#include "broker/shard/shard_context.h"
#include "kafka/dead_letter.h"
#include "kafka/job_headers.h"
#include "metadata/subscriptions.h"
#include "partition/redrive_marks.h"

#include <algorithm>
#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::size_t kIndexReadBytes = 64u << 10;  // at once
constexpr std::size_t kIndexStepBytes = 1u << 20;   // of one Step
constexpr std::size_t kOneRecordBytes = 4u << 10;
constexpr std::int64_t kClockStepMs = 1'000;
constexpr std::int64_t kKeysAgainMs = 20;  // for keys that wait for a read
// Where jobs are parked, the index reads the whole log. These keep each step short.
constexpr std::size_t kParkingStepBytes = 512u << 10;
constexpr std::size_t kParkingStepEntries = 4096;
constexpr std::size_t kBusyIndexesOfShard = 32;  // beyond so many budgets, all get smaller ones
constexpr std::size_t kSmallBudgetJobs = 2048;

// A letter keeps the headers of its job, and must not expire by them.
bool is_dead_letter(const RecordBatchView& batch, const RecordBatchView::Record& record) {
  return partition::move_number(batch) &&
         kafka::last_header(record, std::string(kafka::kShareLetterPrefix) + "offset");
}

}  // namespace

JobIndexes::JobIndexes(ShardContext& shard, PartitionHost& host, share::Leader& leader,
                       const std::deque<Slice>& uncommitted, WakeUp& wake_up)
    : shard_(shard),
      host_(host),
      leader_(leader),
      uncommitted_(uncommitted),
      wake_up_(wake_up),
      shard_entries_(shard.queues().indexed_jobs()),
      rates_(host.partition().share_groups().is_empty() ? std::nullopt : std::optional(steady_ms())) {}

JobIndexes::~JobIndexes() {
  shard_entries_ -= own_entries_;
}

share::JobIndex* JobIndexes::current(const std::string& group, const metadata::GroupSettings& settings) {
  const metadata::QueueSettings& topic = host_.queue_settings();
  const Rules rules{.is_ordered = settings.is_ordered,
                    .delays = topic.delays_jobs(),
                    .has_ttl = topic.obeys_ttl(),
                    .reads_committed = settings.reads_committed,
                    .parks = topic.delays_jobs() && host_.partition().moves().keeps_jobs_in_place(),
                    .of_keys = {.key_rate = settings.limits.key_rate,
                                .key_concurrency = settings.limits.key_concurrency,
                                .is_fair = settings.limits.is_fair,
                                .has_priorities = settings.limits.has_priorities && !settings.is_ordered}};
  const share::Window* window = leader_.live().find(group);
  if (window == nullptr ||
      !(rules.needs_keys() || rules.delays || rules.has_ttl || !window->parked().pages().empty())) {
    leader_.drop_index(group);
    return nullptr;
  }
  const GroupRates::Rates* buckets = rates(group, settings.limits);
  Reading& reading = readings_[group];
  const share::JobIndex* index = leader_.index(group);
  const Clocks ahead = clocks();
  const bool has_waits = index != nullptr && index->delayed() > 0;
  // The waits were measured by a clock that was behind, and may be shorter.
  const bool has_stepped = ahead.wall_ms - reading.clocks.wall_ms > kClockStepMs ||
                           ahead.due_ms - reading.clocks.due_ms > kClockStepMs;
  const bool is_new = index == nullptr || reading.rules != rules ||
                      index->order().key_rate != (buckets == nullptr ? nullptr : buckets->keys) ||
                      reading.pager->is_outdated(*window);
  if (is_new || (has_waits && has_stepped)) {
    auto paging = is_new ? std::make_unique<share::Pager>(*window, rules.is_ordered, rules.has_key_queues(),
                                                          rules.of_keys.has_priorities)
                         : std::move(reading.pager);
    leader_.index_anew(group, {rules.is_ordered, host_.id().value, paging->keys(), rules.of_keys.is_fair,
                               rules.of_keys.key_concurrency, buckets == nullptr ? nullptr : buckets->keys,
                               rules.of_keys.has_priorities});
    paging->begin(*window, end_of(rules));
    reading = {.rules = rules, .clocks = ahead, .pager = std::move(paging)};
  } else if (has_waits) {
    reading.clocks = {std::min(reading.clocks.wall_ms, ahead.wall_ms),
                      std::min(reading.clocks.due_ms, ahead.due_ms)};
  } else {
    reading.clocks = ahead;
  }
  const Place at = place_of(group);
  at.index.key_queues().set_budget(budget().jobs);
  advance(at);
  if (rules.is_ordered && !topic.rules && metadata::is_subscription_name(group, host_.name().topic))
    count_partitions(at);
  return &at.index;
}

void JobIndexes::count_partitions(const Place& at) {
  const auto place = shard_.cluster().partition(host_.id());
  if (place && at.reading.key_fit.set_partitions(place->topic->partitions.size()) && at.index.size() > 0)
    shard_.queues().split_keys().note(host_, at.group, SplitKeys::Cause::kAddedPartitions);
}

GroupRates::Rates* JobIndexes::rates(const std::string& group, const JobLimits& limits) {
  if (rates_.is_empty() && !limits.rate.is_set() && !limits.key_rate.is_set()) return nullptr;
  return rates_.of(group, limits, *leader_.live().find(group), host_.partition().spent_keys(), now());
}

void JobIndexes::applied(Index entry) {
  if (!rates_.is_empty()) rates_.applied(entry, steady_ms());
}

void JobIndexes::forget_ended() {
  rates_.forget_ended(leader_.live());
  std::erase_if(readings_, [&](const auto& entry) { return leader_.index(entry.first) == nullptr; });
  shard_entries_ -= std::exchange(own_entries_, 0);
  for (const auto& [group, reading] : readings_) own_entries_ += leader_.index(group)->size();
  shard_entries_ += own_entries_;
}

share::PagerBudget JobIndexes::budget() const {
  const BrokerLimits& limits = shard_.options().limits;
  const bool is_crowded = shard_entries_ > kBusyIndexesOfShard * limits.waiting_jobs_in_memory;
  return {
      is_crowded ? std::min(limits.waiting_jobs_in_memory, kSmallBudgetJobs) : limits.waiting_jobs_in_memory,
      limits.page_ahead_ms};
}

share::Pager::Turn JobIndexes::turn(const std::string& group, const std::set<Offset>& wanted) {
  return {leader_, group, budget(), now(), wanted, parks(group)};
}

bool JobIndexes::is_paging(const std::string& group) {
  const Place at = place_of(group);
  return at.reading.pager->has_more() || !at.index.key_queues().freed().empty() ||
         (at.reading.rules.parks && budget().is_exceeded_by(at.index) && at.index.expired().empty());
}

bool JobIndexes::takes_over_back_offs(const std::string& group) {
  Reading& reading = readings_.at(group);
  return reading.rules.parks && !std::exchange(reading.has_dated_back_offs, true);
}

JobIndexes::Place JobIndexes::place_of(const std::string& group) {
  return {group, readings_.at(group), *leader_.index(group), *leader_.live().find(group)};
}

Offset JobIndexes::end_of(const Rules& rules) const {
  return rules.reads_committed ? host_.partition().last_stable_offset() : host_.partition().high_watermark();
}

// ---- reading --------------------------------------------------------------------------------------------

Stretch JobIndexes::read_log(const Rules& rules, Offset from, std::size_t bytes) {
  return Cursor(host_.partition_log(), from, isolation_of(rules.reads_committed), &wake_up_)
      .next_sound({.step_bytes = bytes, .is_for_workers = true});
}

JobIndexes::Read JobIndexes::read(const std::string& group, std::int64_t wanted, std::size_t bytes_max) {
  const Place at = place_of(group);
  Read result;
  if (at.reading.pager->is_loading()) return result;
  if (at.reading.rules.parks) bytes_max = std::min(bytes_max, kParkingStepBytes);
  at.index.add_none(at.window, host_.log_start() - 1);
  if (!at.index.unread().empty()) read_keys(at, bytes_max, result);
  if (!at.index.unread().empty() && (result.pending || result.is_cut_short || !host_.serves())) return result;
  // The job whose turn it is may be the newest one.
  const bool has_priorities = at.reading.rules.of_keys.has_priorities;
  if (at.reading.rules.has_key_queues() || has_priorities) wanted = share::kAnyNumber;
  for (std::size_t bytes = 0;;) {
    if (!at.reading.rules.needs_keys() && !has_priorities && at.index.end() >= host_.plain_from())
      add_plain(at, host_.partition().log_end_offset() - 1);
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
  if (reading.rules.parks) return at.index.ready() < wanted && !budget().is_exceeded_by(at.index);
  if (at.index.ready() >= wanted || at.index.size() >= kEntriesMax) return false;
  return at.index.ready() == 0 ||
         (at.index.size() - at.index.delayed() < kLookAhead && reading.ahead_bytes < kLookAheadBytes);
}

bool JobIndexes::read_step(const Place& at, Read& result, std::size_t& bytes) {
  at.index.add_none(at.window, at.window.next_in_memory(at.index.end()) - 1);
  const auto last = at.window.plain_until(at.index.end(), at.reading.rules.needs_keys());
  if (last && !at.reading.rules.needs_all_jobs()) {
    add_plain(at, *last);
    return true;
  }
  const Offset from = at.index.end(), end = end_of(at.reading.rules);
  if (from < at.reading.opaque_end) return add_opaque(at);
  std::size_t looked_at = 0;
  if (from < end) {
    const Stretch stretch = read_log(at.reading.rules, from, kIndexReadBytes);
    result.pending = stretch.pending;
    result.is_damaged = stretch.error == kafka::ErrorCode::kKafkaStorageError;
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
  const std::size_t before = at.index.size();
  const std::size_t size_max =
      at.reading.rules.parks ? before + kParkingStepEntries : kEntriesMax + kLookAhead;
  bool is_full = false;
  const auto unpacked = shard_.replicas().recent_batches().unpack_each(
      batch, limits::kRequestBytesMax, [&](const RecordBatchView::Record& record) {
        is_full = at.index.size() >= size_max;
        if (!is_full) add(at, batch, record);
        return !is_full;
      });
  if (!unpacked) at.reading.opaque_end = last + 1;
  if (unpacked && !is_full) at.index.add_none(at.window, last);
  if (!unpacked || !at.reading.rules.parks) return unpacked.value_or(kIndexStepBytes);
  const std::size_t added = at.index.size() - std::min(at.index.size(), before);
  return std::max(*unpacked, added * (kParkingStepBytes / kParkingStepEntries));
}

void JobIndexes::add(const Place& at, const RecordBatchView& batch, const RecordBatchView::Record& record) {
  const Offset offset = batch.base_offset() + record.offset_delta;
  if (offset < at.index.end() || at.window.next_in_memory(offset) != offset) return;
  const Rules& rules = at.reading.rules;
  const auto headers = partition::RecordTimes::of(record);
  auto times = partition::JobTimes::of(host_.id(), batch, record, headers);
  if (!rules.delays) times = {.timestamp_ms = times.timestamp_ms};
  const partition::Moves& moves = host_.partition().moves();
  const bool is_set_aside = times.has_long_delay && (!rules.parks || offset < moves.scheduled_end());
  if (is_set_aside) at.reading.set_aside_end = offset + 1;
  // A cancelled job blocks its key while a member holds it.
  if (is_set_aside ||
      (moves.is_cancelled_job(offset) && at.window.part_from(offset).state != share::State::kAcquired))
    return;
  const bool may_be_redriven = partition::may_name_groups(batch);
  if (may_be_redriven && !kafka::is_for_group(record, at.group)) return;
  if (record.key && !may_be_redriven && !at.reading.key_fit.add(*record.key, host_.name().partition))
    shard_.queues().split_keys().note(host_, at.group, SplitKeys::Cause::kPartitioners);
  share::Job job{.key = record.key.transform(as_text), .due_at_ms = times.due_ms};
  if (rules.of_keys.has_priorities) job.priority = kafka::priority_of(record);
  if (times.due_ms > 0) {
    const std::int64_t left_ms = wait_left_ms(times, !headers.delivery_time_ms);
    if (left_ms > 0) job.due_ms = steady_ms() + left_ms;
    job.has_long_delay =
        times.has_long_delay && job.key && (rules.is_ordered || times.due_ms >= shard_.clock().due_ms());
    job.id = delivery_id(record).transform(share::hash_of_id).value_or(0);
  }
  // The header alone holds a follower back, so no loss of other state can start it early.
  if (headers.is_follower && rules.delays && at.group == host_.name().topic &&
      !kafka::is_letter_of_other_topic(record, at.group)) {
    job.due_ms = job.due_at_ms = share::kEndlessMs;
    job.has_long_delay = job.key.has_value();
  }
  if (rules.has_ttl && headers.ttl_ms && !is_dead_letter(batch, record))
    job.expires_ms =
        partition::expires_ms(headers, times.timestamp_ms, times.due_ms).value_or(job.expires_ms);
  at.index.add(at.window, offset, job);
}

// A group that has begun after a cancellation has that job in its window.
void JobIndexes::add_plain(const Place& at, Offset last) {
  const partition::Moves& moves = host_.partition().moves();
  for (auto job = moves.next_cancelled_job(at.index.end()); job && *job <= last;
       job = moves.next_cancelled_job(at.window.next_in_memory(*job + 1))) {
    if (at.window.part_from(*job).state != share::State::kAvailable) continue;
    at.index.add_plain(at.window, *job - 1);
    at.index.add_none(at.window, *job);
  }
  at.index.add_plain(at.window, last);
}

// A record of a batch that cannot be unpacked has no times, and counts as having every key.
bool JobIndexes::add_opaque(const Place& at) {
  const bool is_ordered = at.reading.rules.is_ordered;
  if (is_ordered && at.window.start() < at.index.end()) return false;
  at.index.add_unreadable(at.window, is_ordered ? at.index.end() : at.reading.opaque_end - 1);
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

share::Now JobIndexes::now() const {
  return {steady_ms(), shard_.clock().due_ms(), shard_.clock().wall_ms()};
}

JobIndexes::Clocks JobIndexes::clocks() const {
  const share::Now times = now();
  return {times.wall_ms - times.steady_ms, times.due_ms - times.steady_ms};
}

// The job is in the log, so its whole delay is the most that can be left, whatever the clocks say. That covers a due
// clock that has not settled, and a timestamp from a broker whose clock was ahead. A producer's timestamp may lie ahead.
std::int64_t JobIndexes::wait_left_ms(const partition::JobTimes& times, bool is_relative) const {
  const std::int64_t left_ms = times.due_ms - std::max(shard_.clock().due_ms() - 1, times.timestamp_ms);
  return is_relative ? left_ms : std::max(left_ms, times.due_ms - shard_.clock().wall_ms());
}

void JobIndexes::advance(const Place& at) {
  const bool needs_date = at.index.next_expiry_ms() != share::kNoDeadline || !at.index.long_delays().empty();
  at.index.advance(at.window, steady_ms(), needs_date ? shard_.clock().due_ms() : 0);
}

std::int64_t JobIndexes::next_change_in_ms(const std::string& group) {
  const share::JobIndex& index = *leader_.index(group);
  const auto wait_ms = [](std::int64_t last_ms, std::int64_t now_ms) {
    return last_ms == share::kNoDeadline ? last_ms : std::max<std::int64_t>(last_ms + 1 - now_ms, 1);
  };
  return std::min(
      {wait_ms(index.next_due_ms(), steady_ms()),
       wait_ms(index.key_queues().next_opening_ms(), steady_ms() + 1),
       index.unread().empty() && index.key_queues().freed().empty() ? share::kNoDeadline : kKeysAgainMs,
       wait_ms(index.next_expiry_ms(), shard_.clock().due_ms())});
}

}  // namespace kontiki::broker
