// PartitionHost: the parts for topics that are queues. It takes the batches that other partitions move here.

#include "broker/replicas/partition_host.h"
#include "broker/replicas/queue_events.h"
#include "broker/shard/shard_context.h"
#include "model/copied_batch.h"
#include "partition/children/failed_children.h"

#include <algorithm>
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
  constexpr std::int64_t kPatienceUs = 5'000'000;  // if the batch has only repeats
  // The copy is stamped; the source keeps its own for another attempt. Its header tells a mirror the date of arrival.
  const partition::Admission admission = partition_.admit_moved(*view, shard_.dating_ms());
  if (take_in(with_max_timestamp(*view, admission.max_timestamp), admission, intake::Origin::kMove,
              shard_.clock().monotonic_us() + kPatienceUs, produced) == Progress::kNoRoom)
    produced(failure(kafka::ErrorCode::kRequestTimedOut));
}

Offset PartitionHost::share_start(std::string_view group) const {
  const share::Window* window = partition_.share_groups().find(group);
  return window == nullptr ? log_start() : std::max(window->start(), log_start());
}

void PartitionHost::count(ShareMetrics& metrics) const {
  for (const auto& [group, window] : partition_.share_groups().windows()) {
    metrics.locked += static_cast<std::uint64_t>(window.acquired_records());
    metrics.backing_off += static_cast<std::uint64_t>(window.backing_off_records());
    for (const auto& [index, page] : window.parked().pages())
      if (page.wait == share::Wait::kBackOff) metrics.backing_off += page.summary.rows;
    metrics.dead_letters_pending += static_cast<std::uint64_t>(
        window.archiving_records() - partition::count_failed_children(partition_, group, window.start()));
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
