// PartitionHost: a queue with queue.unique.ms takes the repeats out of its producers' batches.

#include "broker/intake/unique_batch.h"
#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"
#include "metadata/group_configs.h"

#include <algorithm>
#include <utility>

namespace kontiki::broker {
namespace {

UniqueRule unique_rule(ShardContext& shard, std::int64_t window_ms) {
  return {shard.dating_ms(), window_ms, shard.options().limits.decompressed_bytes_max};
}

ProduceDone with_records_answered(ProducedRecords records, ProduceDone done) {
  if (records.empty()) return done;
  return [records = std::move(records), done = std::move(done)](ProduceResult result) mutable {
    if (result.error == kafka::ErrorCode::kNone) {
      result.base_offset = base_offset_of(records);
      result.records = std::move(records);
    }
    done(std::move(result));
  };
}

}  // namespace

std::int64_t PartitionHost::unique_ms() const {
  const auto& rules = rare_->queue.rules;
  return rules && shard_.cluster().level() >= metadata::kLevelOfQueues ? rules->unique_ms : 0;
}

bool PartitionHost::produce_unique(Queued& next, partition::Admission admission) {
  auto unique = without_repeats(partition_, next.batch, unique_rule(shard_, unique_ms()));
  if (!unique) {
    if (kafka::is_retriable(unique.error().error)) note_refused(sequence_of(next.batch));
    ProduceResult refusal = failure(unique.error().error, std::move(unique.error().message));
    refusal.bad_records = std::move(unique.error().bad_records);
    next.done(std::move(refusal));
    return true;
  }
  if (unique->jobs.ids.empty() && unique->records.empty()) return propose(next.batch, admission, next.done);
  const auto repeats = std::ranges::count(unique->records, true, &kafka::ProduceResponse::Record::is_repeat);
  shard_.metrics().share.repeats += static_cast<std::uint64_t>(repeats);
  next.done = with_records_answered(std::move(unique->records), std::move(next.done));
  if (!unique->jobs.has_batch) return answer_behind(unique->jobs, next);
  admission.offset_count -= static_cast<std::uint32_t>(repeats);
  admission.last_offset = admission.last_offset - repeats;
  return propose(unique->batch, admission, next.done, &unique->jobs);
}

// The first attempt may have left no record to wait for.
bool PartitionHost::answer_retry_with_repeats(Queued& next, const partition::Admission& stored) {
  if (!has_room()) return false;
  const UniqueRule rule = unique_rule(shard_, unique_ms());
  next.done =
      with_records_answered(records_of_retry(partition_, next.batch, stored, rule), std::move(next.done));
  return answer_behind({}, next);
}

bool PartitionHost::answer_behind(const partition::UniqueJobs& jobs, Queued& next) {
  auto committed = [this, sequence = sequence_of(next.batch),
                    done = std::move(next.done)](kafka::ErrorCode error) mutable {
    if (error == kafka::ErrorCode::kNone) return done(success(kNoOffset, -1));
    note_refused(sequence);
    done(failure(error));
  };
  if (propose(jobs, next.deadline_us, std::move(committed))) partition_.appended(jobs);
  return true;
}

void PartitionHost::forget_expired_ids() {
  if (partition_.uniqueness().applied.size() == 0 || !serves() || !has_room()) return;
  // This broker's metadata may be behind, and lack the setting.
  const std::int64_t window_ms = unique_ms() > 0 ? unique_ms() : metadata::kHalfADayMs;
  const partition::UniqueJobs jobs = forgetting(partition_, unique_rule(shard_, window_ms));
  if (jobs.forget_below == Offset(0)) return;
  const multiraft::Proposal proposal{.kind = EntryKind::kCommand, .payload = partition::encode(jobs)};
  (void)replica_->propose(
      {&proposal, 1});  // refused while the lead is handed over: the next leader proposes one
}

}  // namespace kontiki::broker
