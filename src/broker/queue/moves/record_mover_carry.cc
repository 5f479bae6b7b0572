// RecordMover: where segments cannot be held, as in a compacted topic, a record that waits for long is carried to the end of its own log, so that retention can take the records
// behind it. A round carries all such records, the lowest offsets first. Their copies are scheduled like new records.

#include "broker/queue/moves/record_mover.h"
#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"

#include <algorithm>

namespace kontiki::broker {
namespace {

constexpr std::int64_t kCarryLookUs = 10'000'000;  // a look at every waiting record
constexpr std::int64_t kCarriedAheadMs = 600'000;  // a record that is due sooner leaves by itself
constexpr std::uint64_t kWorthCarryingBytes = 1u << 20;
constexpr std::uint64_t kOldCopiesBytes = 64u << 20;  // a segment of a queue
constexpr std::int64_t kCarryAgainUs = 3'600'000'000;
constexpr std::uint64_t kCommandBytesPerRecord = 64;  // to schedule and to plan it, about
constexpr std::size_t kCarriedAtOnce = 16'384;        // records

// Of the records below `end` that are due after `after_ms`, those with the lowest offsets, in that order.
std::vector<partition::WaitingRecord> lowest_waiting(const partition::WaitingRecords& waiting, Offset end,
                                                     std::int64_t after_ms) {
  std::vector<partition::WaitingRecord> lowest;
  for (const partition::WaitingRecord& record : waiting.all()) {
    if (record.offset >= end || record.due_ms <= after_ms) continue;
    lowest.push_back(record);
    if (lowest.size() < 2 * kCarriedAtOnce) continue;
    const auto cut = lowest.begin() + kCarriedAtOnce;
    std::ranges::nth_element(lowest, cut, {}, &partition::WaitingRecord::offset);
    end = cut->offset;
    lowest.resize(kCarriedAtOnce);
  }
  std::ranges::sort(lowest, {}, &partition::WaitingRecord::offset);
  return lowest;
}

}  // namespace

// A round costs the bytes of the waiting records, so it must free a quarter of that at least.
bool RecordMover::is_worth_carrying(std::int64_t after_ms) {
  const partition::Partition& state = host_.partition();
  Offset first = share::kOffsetMax, needed = share::kOffsetMax;
  std::uint64_t bytes = 0;
  for (const partition::WaitingRecord& record : state.moves().waiting().all()) {
    Offset& lowest = record.due_ms > after_ms ? first : needed;
    lowest = std::min(lowest, record.offset);
    bytes += record.bytes + kCommandBytesPerRecord;
  }
  const bool has_others_behind = state.high_watermark() - first > std::ssize(state.moves().waiting());
  const multiraft::Replica& replica = *host_.replica();
  // The segment in which the last round began still has old copies. They alone must not start round after round.
  const bool is_soon = bytes > kWorthCarryingBytes && shard_.clock().monotonic_us() < carry_again_us_;
  const std::uint64_t gain = is_soon ? bytes + kOldCopiesBytes : std::max(kWorthCarryingBytes, bytes / 4);
  if (!has_others_behind || replica.size_bytes() < bytes + gain) return false;
  // The reserve of a nearly full disk may be too small for more than one batch.
  if (replica.is_short_of_room() && bytes > kWorthCarryingBytes) return false;
  const Offset unfinished = host_.retention_policy().unfinished_from();
  if (host_.queue_settings().keeps_unfinished) needed = std::min(needed, unfinished);
  if (!host_.queue_settings().delivery_topic.empty())
    needed = std::min(needed, state.moves().scheduled_end());
  return first < needed && replica.would_free_more(needed, unfinished);
}

void RecordMover::begin_carry(std::int64_t now_ms) {
  const metadata::QueueSettings& topic = host_.queue_settings();
  const bool schedules_copies = topic.delays_jobs() || !topic.delivery_topic.empty();
  if (!schedules_copies || !carry_pause_.expired() || has_move_to(host_.id())) return;
  if (host_.retention_policy().holds_segments()) return;
  // The due clock may be behind. Records that are due by either clock stay.
  const std::int64_t after_ms = std::max(now_ms, shard_.dating_ms()) + kCarriedAheadMs;
  const partition::Moves& moves = host_.partition().moves();
  const std::int64_t now_us = shard_.clock().monotonic_us();
  if (host_.replica()->is_short_of_room()) carry_below_ = Offset(0);
  if (carry_below_ == Offset(0)) {
    if (now_us < carry_look_us_) return;
    carry_look_us_ = now_us + kCarryLookUs;
    if (!is_worth_carrying(after_ms)) return;
    carry_below_ = moves.scheduled_end();
    carry_again_us_ = now_us + kCarryAgainUs;
  }
  partition::MovePlan plan;
  plan.target = host_.id();
  std::size_t bytes = RecordBatchView::kHeaderBytes;
  for (const partition::WaitingRecord& record : lowest_waiting(moves.waiting(), carry_below_, after_ms)) {
    if (cancelled_.contains(record)) continue;
    bytes += record.bytes + kCopyGrowsBytes;
    if (bytes > limits::kMessageBytesMax && !plan.due.empty()) break;
    plan.due.push_back(record);
  }
  if (plan.due.empty()) {
    carry_below_ = Offset(0);
    return;
  }
  std::ranges::sort(plan.due);
  moves_.emplace_back().plan = std::move(plan);
}

bool RecordMover::is_carry(const partition::MovePlan& plan) {
  return plan.is_delay() && plan.target == host_.id() &&
         (!host_.queue_settings().delays_jobs() || plan.due.back().due_ms > shard_.dating_ms());
}

std::shared_ptr<void> RecordMover::pause_carrying() {
  std::shared_ptr<void> pause = carry_pause_.lock();
  if (pause == nullptr) carry_pause_ = pause = std::make_shared<bool>();
  return pause;
}

bool RecordMover::is_carrying() {
  return std::ranges::any_of(moves_, [this](const Move& move) { return is_carry(move.plan); });
}

}  // namespace kontiki::broker
