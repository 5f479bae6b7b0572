// RecordMover: the steps of a move. It is read, planned, sent and ended.

#include "broker/queue/moves/record_mover.h"

#include "base/log.h"
#include "broker/intake/key_places.h"
#include "broker/queue/lost_records.h"
#include "broker/queue/moves/moved_batches.h"
#include "broker/queue/moves/read_ahead_budget.h"
#include "broker/queue/share_host.h"
#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"

#include <algorithm>
#include <utility>

namespace kontiki::broker {

RecordMover::RecordMover(ShardContext& shard, PartitionHost& host)
    : shard_(shard),
      host_(host),
      last_number_(host.partition().moves().last_number()),
      scheduled_end_(host.partition().moves().scheduled_end()),
      read_ahead_(shard.read_ahead_budget()),
      timer_(shard.deadlines(), [this] { step(); }) {
  for (const partition::MovePlan& plan : host.partition().moves().plans()) moves_.emplace_back().plan = plan;
}

RecordMover::~RecordMover() {
  for (Move& move : moves_)
    if (move.delivered) move.delivered(kafka::ErrorCode::kNotLeaderOrFollower);
}

void RecordMover::wake(std::int64_t delay_ms) {
  timer_.within(delay_ms);
}

void RecordMover::step() {
  if (!host_.serves() || host_.replica()->is_busy() || host_.replica()->is_disk_behind())
    return wake(kRetryMs);
  if (host_.is_copy()) return host_.queue_settings().delays_jobs() ? keep_jobs_in_place() : void();
  schedule();
  begin_due();
  begin_results();
  begin_dead_letters();
  for (auto at = moves_.begin(); at != moves_.end();) at = advance(*at) ? moves_.erase(at) : std::next(at);
}

bool RecordMover::advance(Move& move) {
  using enum Move::Stage;
  if (!host_.serves()) return false;  // a read has found damage
  if (move.stage == kRead && move.plan.is_redrive()) {
    move.batch = with_producer(move.plan.batch.bytes(), partition::move_stamp(host_.id(), move.plan.number));
    move.stage = kSend;
  }
  // A result names its queue by the id, which a broker that has just started may not know yet.
  if (move.stage == kRead && move.plan.has_results() && topic_id().is_zero()) {
    wake(kRetryMs);
    return false;
  }
  if (move.stage == kRead) {
    if (!read_records(move)) return false;
    if (move.plan.number == 0 && !propose_plan(move)) {
      wake(kRetryMs);
      return true;  // its records are chosen again
    }
    if (move.plan.target == host_.id() && host_.queue_settings().delays_jobs())
      move.reading->date_due_copies();
    const auto batch = std::move(*move.reading).build(partition::move_stamp(host_.id(), move.plan.number));
    move.reading.reset();
    move.batch = batch.value_or(Slice());
    move.stage = batch ? kSend : kEnd;
  }
  const bool is_committed = host_.partition().moves().last_number() >= move.plan.number;
  if (!is_committed) return false;
  if (move.stage == kSend) send(move);
  if (move.stage != kEnd || !propose(partition::EndMove{move.plan.number})) return false;
  if (move.delivered) move.delivered(kafka::ErrorCode::kNone);
  return true;
}

void RecordMover::redrive(partition::MovePlan plan, Delivered done) {
  if (!has_room_for_letters() || has_move(plan.group) || has_move_to(plan.target))
    return done(kafka::ErrorCode::kRequestTimedOut);
  plan.number = next_number();
  if (!host_.share()->letters().propose_plan(plan)) return done(kafka::ErrorCode::kRequestTimedOut);
  Move& move = moves_.emplace_back();
  move.plan = std::move(plan);
  move.delivered = std::move(done);
}

bool RecordMover::begin_reading(Move& move) {
  const ReadSteps read = move.steps.read(host_, move.plan, &wake_up_);
  if (read.error != kafka::ErrorCode::kNone) {
    failed("the steps of a job cannot be read");
    wake(kLookMs);
  }
  if (!read.is_read()) return false;
  move.reading.emplace(move.plan, host_.name(), topic_id(), shard_.dating_ms(),
                       std::exchange(move.batch_bytes_max, SIZE_MAX),
                       host_.partition().moves().has_arrivals(), &host_.tries().histories(), &move.steps);
  move.steps = {};
  return true;
}

bool RecordMover::read_records(Move& move) {
  constexpr std::size_t kAtOnceBytes = 4u << 10;  // the next record may lie far ahead
  if (!move.reading && !begin_reading(move)) return false;
  move.reading->skip_to(host_.log_start());
  std::size_t bytes = take_read_ahead(move);
  while (const auto from = move.reading->next()) {
    if (bytes >= kStepBytes) {
      wake();
      return false;
    }
    const auto stretch = read_log(*from, kAtOnceBytes);
    if (!stretch) return false;
    bytes += kAtOnceBytes;
    for (const Entry& entry : stretch->batches) {
      const RecordBatchView batch = *RecordBatchView::parse(entry.payload.bytes());
      if (move.plan.is_delay() && move.reading->wants(batch)) {
        bytes += read_ahead_.copy_from(batch);
        bytes += take_read_ahead(move);
      }
      const std::size_t looked_at = move.reading->take(batch);
      if (move.plan.is_delay()) read_ahead_.count_read(looked_at);
      bytes += looked_at;
    }
    move.reading->skip_to(stretch->end);
    bytes += take_read_ahead(move);
  }
  return true;
}

std::size_t RecordMover::take_read_ahead(Move& move) {
  std::size_t bytes = 0;
  while (move.plan.is_delay() && move.reading->next()) {
    auto copy = read_ahead_.take(*move.reading->next());
    if (!copy) break;
    bytes += copy->record.size();
    move.reading->take(std::move(*copy));
  }
  return bytes;
}

std::optional<Stretch> RecordMover::read_log(Offset from, std::size_t bytes) {
  Stretch read = Cursor(host_.partition_log(), from, Isolation::kReadUncommitted, &wake_up_)
                     .next_sound({.step_bytes = bytes, .is_for_workers = true});
  if (read.pending) return std::nullopt;
  if (read.error != kafka::ErrorCode::kNone) {
    failed("the log cannot be read");
    wake(kLookMs);
    return std::nullopt;
  }
  return read;
}

bool RecordMover::settle_key_rule(const Move& move, const intake::KeyPlaces& places) {
  if (places.partitioners().size() == 1) return true;
  const auto source = shard_.cluster().partition(host_.id());
  if (!source) return false;
  std::vector<intake::KeyAtSource> keys;
  for (std::string& key : move.reading->keys())
    if (!key.empty()) keys.push_back({std::move(key), source->topic, source->partition});
  return key_rule_.settle(shard_, places, keys);
}

// An ordered queue has each key in one partition, and a plan has one target. Later plans take the other records.
bool RecordMover::aim_by_keys(Move& move) {
  const auto target = shard_.cluster().partition(move.plan.target);
  const bool leaves = target && move.plan.target != host_.id();
  const auto places = leaves ? intake::KeyPlaces::of(shard_.cluster(), *target->topic) : std::nullopt;
  if (!places) return true;
  if (!settle_key_rule(move, *places)) return false;
  const auto number = move.reading->keep_one_partition([&](Bytes key) { return places->partition_of(key); });
  if (!number) return true;
  std::erase_if(move.plan.due,
                [&](const partition::WaitingRecord& record) { return !move.reading->has(record.offset); });
  const LogId id = target->topic->partitions[static_cast<std::size_t>(*number)].log_id;
  if (id != move.plan.target && has_move_to(id)) return false;
  move.plan.target = id;
  return true;
}

bool RecordMover::propose_plan(Move& move) {
  if (!aim_by_keys(move)) return false;
  move.plan.number = next_number();
  if (move.plan.is_delay()) return propose(move.plan);
  move.plan.letters = move.reading->letters();
  if (!host_.share()->letters().propose_plan(move.plan)) return false;
  note_lost(shard_, host_.name(), move.plan.group, Loss::kLoop, move.reading->looped());
  return true;
}

// Numbers follow the log's index, so that a source whose data was put back from a copy seldom repeats one.
std::uint64_t RecordMover::next_number() {
  return last_number_ = std::max(last_number_ + 1, host_.partition().applied().value);
}

void RecordMover::replan(Move& move, LogId target) {
  partition::MovePlan plan = move.plan;
  last_number_ = std::max(last_number_, move.newest_at_target);
  plan.replaces = std::exchange(plan.number, next_number());
  plan.target = target;
  if (!propose(plan)) return;
  move.plan = std::move(plan);
  move.stage = Move::Stage::kRead;
}

void RecordMover::send(Move& move) {
  if (shard_.clock().monotonic_us() < move.retry_us) return wake(kRetryMs);
  if (is_deleted(move.plan.target)) {
    // Letters that were sent back go with their topic, as if they had arrived just before its end.
    if (const auto target = move.plan.is_redrive()    ? std::nullopt
                            : move.plan.has_results() ? free_results_target()
                                                      : free_target(move.plan.group))
      replan(move, target->partition);
    else if (move.plan.is_redrive() || move.plan.last_offset() < host_.partition().deleted_below())
      move.stage = Move::Stage::kEnd;
    return;
  }
  // Either this leader was replaced, and commits nothing more, or the partition was put back from a copy.
  if (move.newest_at_target > move.plan.number) return replan(move, move.plan.target);
  move.stage = Move::Stage::kSending;  // it stays in moves_ until the answer
  // Workers get no jobs while many results wait, so a full queue could not drain without the reserve.
  const bool uses_reserve = move.plan.has_results() ? host_.replica()->is_short_of_room() : frees_room();
  Slice batch = uses_reserve ? partition::marked_as_freeing_room(move.batch) : move.batch;
  send_moved(shard_, move.plan.target, std::move(batch), [weak = weak_from_this(), &move](MoveAnswer answer) {
    if (const auto mover = weak.lock()) mover->answered(move, answer);
  });
}

void RecordMover::answered(Move& move, MoveAnswer answer) {
  wake();
  move.stage = Move::Stage::kSend;
  if (answer.error != kafka::ErrorCode::kNone) {
    move.retry_us = shard_.clock().monotonic_us() + kRetryMs * 1000;
    return failed(fmt::format("their topic answers {}", kafka::to_string(answer.error)));
  }
  move.newest_at_target = answer.newest;
  if (answer.newest != move.plan.number) return;
  move.stage = Move::Stage::kEnd;
  if (is_carry(move.plan)) return;
  ShareMetrics& metrics = shard_.metrics().share;
  (move.plan.has_results() ? metrics.results : metrics.dead_letters) +=
      static_cast<std::uint64_t>(share::records_in(move.plan.letters));
  metrics.delayed += move.plan.due.size();
  constexpr std::int64_t kLatenessMaxMs = 86'400'000;  // producers choose due times, also ones of long ago
  const std::int64_t now_ms = shard_.dating_ms();
  for (const partition::WaitingRecord& record : move.plan.due)
    if (record.due_ms > 0)
      metrics.lateness.record(std::clamp<std::int64_t>(now_ms - record.due_ms, 0, kLatenessMaxMs) * 1000);
}

bool RecordMover::propose(const partition::Command& command) {
  const multiraft::Proposal proposal{.kind = EntryKind::kCommand, .payload = partition::encode(command)};
  const bool is_taken = host_.replica()->propose({&proposal, 1}).has_value();
  if (!is_taken) wake(kRetryMs);
  return is_taken;
}

// An election at the target is no reason for a warning: failures are logged once they have lasted.
void RecordMover::failed(std::string_view why) {
  constexpr std::int64_t kLastingUs = 10'000'000;
  constexpr std::int64_t kWarnEveryUs = 300'000'000;
  const std::int64_t now_us = shard_.clock().monotonic_us();
  if (now_us - failed_us_ < kRetryMs * 1000) return;
  ++shard_.metrics().share.moves_failed;
  if (now_us - std::exchange(failed_us_, now_us) > kLastingUs) warn_us_ = now_us + kLastingUs;
  if (now_us < warn_us_) return;
  warn_us_ = now_us + kWarnEveryUs;
  log(LogLevel::kWarning,
      "Partition {}-{} keeps results, dead letters or due records that it cannot write: {}.",
      host_.name().topic, host_.name().partition, why);
}

}  // namespace kontiki::broker
