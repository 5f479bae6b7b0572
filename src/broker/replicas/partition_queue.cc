// PartitionHost: the parts for topics that are queues. It keeps the records that are not finished or not moved yet, and
// takes the batches that other partitions move here.

#include "broker/replicas/job_record_filter.h"
#include "broker/replicas/partition_host.h"
#include "broker/replicas/queue_events.h"
#include "broker/shard/shard_context.h"
#include "kafka/dead_letter.h"
#include "model/copied_batch.h"

#include <algorithm>
#include <memory>
#include <utility>

namespace kontiki::broker {

void PartitionHost::set_queue_settings(const metadata::QueueSettings& settings) {
  if (settings == rare_->queue) return;
  const bool keeps_less =
      rare_->queue != metadata::QueueSettings() &&
      storage::is_lower_limit(settings.retention_finished_ms, rare_->queue.retention_finished_ms);
  if (keeps_less && replica_ != nullptr) replica_->give_back_soon();
  rare_.edit().queue = settings;
  rare_.edit().plain_from = share::kOffsetMax;
  wake();  // the queue may have been paused
  shard_.queue_events().changed(*this);
}

void PartitionHost::set_keep(const metadata::TopicSettings& settings) {
  std::int64_t keep_ms = settings.queue.retention_finished_ms;
  // Where retention.ms also ends unfinished jobs, it counts from the add.
  if (storage::is_lower_limit(settings.retention_ms, keep_ms))
    keep_ms = settings.queue.keeps_unfinished ? settings.retention_ms : -1;
  const auto of_queue = settings.queue.rules ? std::optional(keep_ms) : std::nullopt;
  if (of_queue != rare_->keep_ms) rare_.edit().keep_ms = of_queue;
}

std::int64_t PartitionHost::kept_since_ms() const {
  const std::int64_t keep_ms = rare_->keep_ms.value_or(-1);
  const std::int64_t now_ms = shard_.clock().monotonic_us() / 1000 + shard_.wall_ahead().expiring_ms;
  return keep_ms < 0 || now_ms < keep_ms ? 0 : now_ms - keep_ms;
}

partition::RecentEnds* PartitionHost::ends_to_note() {
  if (!rare_->keep_ms) return nullptr;
  partition::RecentEnds& ends = rare_.edit().ends;
  ends.set_time(shard_.dating_ms(), *rare_->keep_ms);
  ends.forget_before(kept_since_ms());
  return &ends;
}

partition::RecentEnds::Since PartitionHost::kept_ends() const {
  if (rare_->keep_ms.value_or(-1) < 0 || !holds_segments()) return {};
  // Where room is short, finishing an old backlog must free it at once.
  const std::int64_t bytes_max = replica_->retention().bytes;
  if (replica_->is_short_of_room() || (bytes_max >= 0 && std::cmp_greater(replica_->size_bytes(), bytes_max)))
    return {};
  return {&rare_->ends, kept_since_ms()};
}

void PartitionHost::take_moved(const Slice& batch, MoveDone done) {
  if (!serves()) return done({.error = kafka::ErrorCode::kNotLeaderOrFollower});
  if (is_copy()) return done({.error = kafka::ErrorCode::kPolicyViolation});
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
  // The copy is stamped; the source keeps its own for another attempt. Its header tells a mirror the date of arrival.
  const partition::Admission admission = partition_.admit_moved(*view, shard_.dating_ms());
  if (take_in(with_max_timestamp(*view, admission.max_timestamp), admission, intake::Origin::kMove,
              shard_.clock().monotonic_us(), produced) == Progress::kNoRoom)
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
    for (const std::set<Offset>* ranges : {&window.archiving(), &window.results()})
      if (!ranges->empty()) first = std::min(first, *ranges->begin());
  return first;
}

bool PartitionHost::awaits_group() const {
  const share::Groups& groups = partition_.share_groups();
  if (groups.is_empty()) return true;
  // A group that reads the topic has finished nothing before its window is committed.
  for (const auto& [group, hold] : subscriptions())
    if (groups.find(group) == nullptr) return true;
  if (!rare_->queue.keeps_unfinished || rare_->queue.rules) return false;
  // All letters are open until the first redrive or drop makes their group, whatever other groups have read.
  const auto ref = shard_.cluster().partition(id_);
  return ref && metadata::topic_config_value(ref->topic->configs, metadata::kTakesDeadLetters) == "true" &&
         groups.find(kafka::redrive_group(ref->topic->name)) == nullptr;
}

Offset PartitionHost::unfinished_from() const {
  if (awaits_group()) return Offset(0);
  Offset unfinished = share::kOffsetMax;
  for (const auto& [group, window] : partition_.share_groups().windows())
    unfinished = std::min(unfinished, window.start());
  return unfinished;
}

bool PartitionHost::holds_segments() const {
  return compacted_ == nullptr && shard_.cluster().level() >= metadata::kLevelOfHeldSegments;
}

bool PartitionHost::expires_jobs_itself() const {
  return !is_copy() && rare_->queue.delays_jobs() && !rare_->queue.keeps_unfinished &&
         shard_.cluster().level() >= metadata::kLevelOfHeldSegments;
}

bool PartitionHost::keeps_unfinished() const {
  return rare_->queue.keeps_unfinished || (is_copy() && rare_->queue.delays_jobs()) ||
         (expires_jobs_itself() && replica_->retention().bytes < 0);
}

void PartitionHost::adjust(storage::Retention& retention) const {
  if (is_copy()) {
    // Its start follows the source. Behind a job that waits, it frees the finished ones by the source's rules.
    if (!takes_copied() || !(keeps_unfinished() || !rare_->queue.delivery_topic.empty())) {
      retention = {.below = retention.below};
      return;
    }
    retention.keep_from = partition_.deleted_below();
    retention.counted = storage::Counted::kWithoutCommands;
    retention.finished_below = unfinished_from();
    retention.finished_ms = rare_->queue.retention_finished_ms;
    return;
  }
  const Offset unfinished = unfinished_from();
  Offset needed = std::min(to_be_moved_from(), kept_ends().next(log_start()));
  if (keeps_unfinished()) needed = std::min(needed, unfinished);
  retention.keep_from = std::max(needed, partition_.deleted_below());
  retention.counted = storage::Counted::kWithoutCommands;
  retention.finished_below = unfinished;
  retention.finished_ms = rare_->queue.retention_finished_ms;
  if (!expires_jobs_itself()) return;
  if (storage::is_lower_limit(retention.time_ms, retention.finished_ms))
    retention.finished_ms = retention.time_ms;
  retention.time_ms = -1;
}

std::optional<storage::Holding> PartitionHost::holding() const {
  const bool takes_more = (keeps_unfinished() || !rare_->queue.delivery_topic.empty()) && holds_segments() &&
                          (!is_copy() || takes_copied());
  // A leader's snapshot may bring held segments, whatever this broker knows of the topic's settings.
  if (!takes_more && !replica_->has_held() && !replica_->state.snapshot_under_way) return std::nullopt;
  const auto rules = [this] {
    return partition::NeededOffsets::Rules{.keeps_unfinished = keeps_unfinished(),
                                           .awaits_group = awaits_group(),
                                           .moves_all_away = !rare_->queue.delivery_topic.empty(),
                                           .kept_ends = kept_ends()};
  };
  // Every replica removes its aborted records long before the first one forgets that they were aborted.
  return storage::Holding{
      .filter = std::make_shared<JobRecordFilter>(partition_, rules,
                                                  shard_.options().limits.decompressed_bytes_max),
      .takes_more = takes_more,
      .keeps_unfinished = keeps_unfinished(),
      .wants_aborted_gone = partition_.transactions().fates_bytes() > limits::kFatesBytesMax / 4};
}

void PartitionHost::count(ShareMetrics& metrics) const {
  for (const auto& [group, window] : partition_.share_groups().windows()) {
    metrics.locked += static_cast<std::uint64_t>(window.acquired_records());
    metrics.backing_off += static_cast<std::uint64_t>(window.backing_off_records());
    for (const auto& [index, page] : window.parked().pages())
      if (page.wait == share::Wait::kBackOff) metrics.backing_off += page.summary.rows;
    metrics.dead_letters_pending += static_cast<std::uint64_t>(window.archiving_records());
    metrics.results_pending += static_cast<std::uint64_t>(window.result_records());
  }
  const partition::Uniqueness& ids = partition_.uniqueness();
  metrics.unique_ids += ids.applied.size() + ids.until.size();
  metrics.add_tokens += ids.tokens.size();
  metrics.waiting += partition_.moves().waiting().size();
  for (const partition::MovePlan& plan : partition_.moves().plans()) {
    metrics.waiting += plan.due.size();
    (plan.has_results() ? metrics.results_pending : metrics.dead_letters_pending) +=
        static_cast<std::uint64_t>(share::records_in(plan.letters));
  }
}

}  // namespace kontiki::broker
