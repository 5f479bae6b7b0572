// PartitionHost: the parts for topics that are queues. It checks delayed records on arrival, keeps the records that
// are not finished or not moved yet, and takes the batches that other partitions move here.

#include "broker/replicas/partition_host.h"
#include "broker/replicas/queue_events.h"
#include "broker/shard/shard_context.h"
#include "kafka/compression.h"
#include "partition/record_times.h"

#include <algorithm>

namespace kontiki::broker {

void PartitionHost::set_queue_settings(const metadata::QueueSettings& settings) {
  if (settings == rare_->queue) return;
  rare_.edit().queue = settings;
  rare_.edit().plain_from = share::kOffsetMax;
  wake();  // the queue may have been paused
  shard_.queue_events().changed(*this);
}

// A queue notes how far it has read only now and then, and few of its unread records wait.
bool PartitionHost::has_room_to_wait(std::int64_t records) const {
  const partition::Moves& moves = partition_.moves();
  std::int64_t unread = partition_.log_end_offset() - std::max(moves.scheduled_end(), log_start());
  if (rare_->queue.delays_jobs()) unread = std::max<std::int64_t>(unread - partition::kUnnotedRecordsMax, 0);
  for (const partition::MovePlan& plan : moves.plans())
    if (plan.target == id_) records += std::ssize(plan.due);
  return std::ssize(moves.waiting()) + unread + records <= partition::kWaitingRecordsMax;
}

std::optional<ProduceResult> PartitionHost::refused_by_queue(const Slice& batch,
                                                             partition::Admission& admission) {
  const metadata::QueueSettings& topic = rare_->queue;
  const bool moves_all = !topic.delivery_topic.empty();
  const partition::ObeyedTimes obeyed{
      .delays = moves_all || topic.delays_jobs(), .ttl = topic.obeys_ttl(), .is_queue = topic.delays_jobs()};
  if (!obeyed.delays && !obeyed.ttl) return std::nullopt;
  const RecordBatchView view = *RecordBatchView::parse(batch.bytes());
  std::vector<std::int32_t> bad;
  std::string mistake;
  std::int64_t waiting = moves_all ? view.record_count() : 0;
  bool is_plain = true, has_relative_delay = false;
  const std::size_t bytes_max = shard_.options().limits.decompressed_bytes_max;
  const auto unpacked = kafka::unpack_each(view, bytes_max, [&](const RecordBatchView::Record& record) {
    const auto times = partition::RecordTimes::of(record);
    if (!times.has_headers) return true;
    is_plain = false;
    has_relative_delay |= times.delivery_delay_ms.has_value();
    if (obeyed.is_queue && partition::JobTimes::of(id_, view, record, times).is_set_aside) ++waiting;
    if (auto found = partition::mistake_in_times(record, obeyed)) {
      if (bad.empty()) mistake = std::move(*found);
      partition::note_bad_record(bad, record.offset_delta);
    }
    return true;
  });
  if (!unpacked && unpacked.error() == kafka::UnpackError::kTooLarge)
    return failure(
        kafka::ErrorCode::kMessageTooLarge,
        fmt::format("the batch has more than {} bytes without compression: send smaller ones", bytes_max));
  if (!unpacked) return failure(kafka::ErrorCode::kInvalidRecord, "the compressed records cannot be read");
  if (!bad.empty()) {
    ProduceResult refusal = failure(kafka::ErrorCode::kInvalidRecord, std::move(mistake));
    refusal.bad_records = std::move(bad);
    return refusal;
  }
  if (waiting > partition::kWaitingRecordsMax)
    return failure(kafka::ErrorCode::kMessageTooLarge,
                   "the batch has more records than may wait: send smaller ones");
  if (waiting > 0 && !has_room_to_wait(waiting)) {
    note_refused(sequence_of(batch));
    return failure(kafka::ErrorCode::kNotEnoughReplicas,
                   fmt::format("at most {} records wait in a partition: try later, or add partitions",
                               partition::kWaitingRecordsMax));
  }
  // The delay counts from the timestamp, and a producer's clock may be wrong.
  if (obeyed.is_queue && has_relative_delay)
    admission.max_timestamp = admission.log_append_time_ms = shard_.dating_ms();
  rare_.edit().plain_from = is_plain ? std::min(plain_from(), admission.base_offset) : share::kOffsetMax;
  return std::nullopt;
}

void PartitionHost::take_moved(const Slice& batch, MoveDone done) {
  if (!serves()) return done({.error = kafka::ErrorCode::kNotLeaderOrFollower});
  const auto view = RecordBatchView::validate(batch.bytes());
  const auto number = view ? partition::move_number(*view) : std::nullopt;
  if (!number) return done({.error = kafka::ErrorCode::kCorruptMessage});
  const ProducerId source = view->producer_id();
  const std::uint64_t newest = partition_.moves().newest_from(source);
  if (*number <= newest) return done({.newest = newest});
  // An earlier attempt may still be committed; the source asks again.
  const bool is_pending = std::ranges::any_of(pending_, [&](const Pending& one) {
    return one.sequence.producer == source && one.sequence.epoch < 0;
  });
  if (is_pending) return done({.error = kafka::ErrorCode::kRequestTimedOut});
  const auto least =
      partition::frees_room(*view) ? multiraft::DiskRoom::kReserve : multiraft::DiskRoom::kEnough;
  if (!replica_->finds_room(least)) return done({.error = kafka::ErrorCode::kNotEnoughReplicas});
  ProduceDone produced = [number = *number, done = std::move(done)](const ProduceResult& result) mutable {
    done({result.error, number});
  };
  // The copy is stamped; the source keeps its own for another attempt.
  if (!propose(Slice::copy_of(batch.bytes()), partition_.admit_moved(*view, shard_.dating_ms()), produced))
    produced(failure(kafka::ErrorCode::kRequestTimedOut));
}

Offset PartitionHost::share_start(std::string_view group) const {
  const share::Window* window = partition_.share_groups().find(group);
  return window == nullptr ? log_start() : std::max(window->start(), log_start());
}

Offset PartitionHost::to_be_moved_from() const {
  Offset first = partition_.moves().needed_from();
  if (!rare_->queue.delivery_topic.empty()) first = std::min(first, partition_.moves().scheduled_end());
  for (const auto& [group, window] : partition_.share_groups().windows())
    if (!window.archiving().empty()) first = std::min(first, *window.archiving().begin());
  return first;
}

Offset PartitionHost::unfinished_from() const {
  // Nothing is finished before the first group begins.
  Offset unfinished = partition_.share_groups().is_empty() ? Offset(0) : share::kOffsetMax;
  for (const auto& [group, window] : partition_.share_groups().windows())
    unfinished = std::min(unfinished, window.start());
  // A group that reads the topic has finished nothing before its window is committed.
  for (const auto& [group, hold] : holds())
    if (partition_.share_groups().find(group) == nullptr) unfinished = Offset(0);
  return unfinished;
}

void PartitionHost::adjust(storage::Retention& retention) const {
  const Offset unfinished = unfinished_from();
  Offset needed = to_be_moved_from();
  if (rare_->queue.keeps_unfinished) needed = std::min(needed, unfinished);
  retention.keep_from = std::max(needed, partition_.deleted_below());
  retention.counted = storage::Counted::kWithoutCommands;
  retention.finished_below = unfinished;
  retention.finished_ms = rare_->queue.retention_finished_ms;
}

void PartitionHost::count(ShareMetrics& metrics) const {
  for (const auto& [group, window] : partition_.share_groups().windows()) {
    metrics.locked += static_cast<std::uint64_t>(window.acquired_records());
    metrics.backing_off += static_cast<std::uint64_t>(window.backing_off_records());
    metrics.dead_letters_pending += static_cast<std::uint64_t>(window.archiving_records());
  }
  metrics.waiting += partition_.moves().waiting().size();
  for (const partition::MovePlan& plan : partition_.moves().plans()) {
    metrics.waiting += plan.due.size();
    metrics.dead_letters_pending += static_cast<std::uint64_t>(share::records_in(plan.letters));
  }
}

}  // namespace kontiki::broker
