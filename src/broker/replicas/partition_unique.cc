// PartitionHost: a queue proposes the ids and tokens of its jobs, and answers for the repeats. It also forgets old
// ids and batches.

#include "broker/intake/intake.h"
#include "broker/replicas/partition_host.h"
#include "broker/replicas/state_budget.h"
#include "broker/shard/live_settings.h"
#include "broker/shard/shard_context.h"
#include "metadata/settings/group_configs.h"

#include <algorithm>
#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::int64_t kForgetAgainUs = 200'000;

ProduceDone with_records_answered(intake::ProducedRecords records, ProduceDone done) {
  if (records.empty()) return done;
  return [records = std::move(records), done = std::move(done)](ProduceResult result) mutable {
    if (result.error == kafka::ErrorCode::kNone) {
      result.base_offset = intake::base_offset_of(records);
      result.records = std::move(records);
    }
    done(std::move(result));
  };
}

}  // namespace

PartitionHost::Progress PartitionHost::propose_unique(intake::Accepted& accepted, std::int64_t deadline_us,
                                                      ProduceDone& done) {
  intake::UniqueBatch& unique = *accepted.facts.unique;
  const auto repeats = std::ranges::count(unique.records, true, &kafka::ProduceResponse::Record::is_repeat);
  shard_.metrics().share.repeats += static_cast<std::uint64_t>(repeats);
  shard_.metrics().share.repeated_adds += unique.known_tokens;
  if (partition::is_until(unique.jobs.more.rule)) unique.jobs.more.group = name_.topic;
  const bool has_ids = unique.has_ids();
  done = with_records_answered(std::move(unique.records), std::move(done));
  if (has_ids && !unique.jobs.has_batch)
    return answer_behind(unique.jobs, accepted.batch, deadline_us, std::move(done));
  return propose(accepted.batch, accepted.admission, done, has_ids ? &unique.jobs : nullptr, accepted.joins(),
                 unique.children.calls.empty() ? nullptr : &unique.children);
}

// The first attempt may have left no record to wait for.
PartitionHost::Progress PartitionHost::answer_retry_with_repeats(QueuedBatch& next,
                                                                 const partition::Admission& stored) {
  if (!has_room()) return Progress::kNoRoom;
  auto records =
      intake::answer_retry(next.batch, stored, arrival(intake::Origin::kProducer), unpacking_budget());
  if (!records) return Progress::kNoRoom;
  return answer_behind({}, next.batch, next.deadline_us,
                       with_records_answered(std::move(*records), std::move(next.done)));
}

PartitionHost::Progress PartitionHost::answer_behind(const partition::UniqueJobs& jobs, const Slice& batch,
                                                     std::int64_t deadline_us, ProduceDone done) {
  auto committed = [this, sequence = sequence_of(batch),
                    done = std::move(done)](kafka::ErrorCode error) mutable {
    if (error == kafka::ErrorCode::kNone) return done(success(kNoOffset, -1));
    note_refused(sequence);
    done(failure(error));
  };
  if (propose(jobs, deadline_us, std::move(committed))) partition_.appended(jobs);
  return Progress::kHandled;
}

bool PartitionHost::knows_token(const partition::IdHash& token) const {
  return intake::knows_token(partition_, token, intake::unique_rule(arrival(intake::Origin::kProducer)));
}

bool PartitionHost::is_id_taken(const partition::IdHash& id) const {
  return intake::is_id_taken(partition_, id, intake::unique_rule(arrival(intake::Origin::kMove)),
                             name_.topic);
}

void PartitionHost::forget_expired_ids() {
  if (partition_.uniqueness().is_empty() || !serves() || !has_room()) return;
  // This broker's metadata may be behind, and lack the setting.
  intake::UniqueRule rule = intake::unique_rule(arrival(intake::Origin::kProducer));
  if (rule.window_ms == 0) rule.window_ms = metadata::kHalfADayMs;
  const partition::UniqueJobs jobs = intake::forgetting(partition_, rule);
  if (jobs.forget_below == Offset(0) && !jobs.has_more()) return;
  const multiraft::Proposal proposal{.kind = EntryKind::kCommand, .payload = partition::encode(jobs)};
  (void)replica_->propose(
      {&proposal, 1});  // refused while the lead is handed over: the next leader proposes one
  if (!intake::needs_more_forgetting(partition_, rule)) return;
  shard_.deadlines().after(kForgetAgainUs, [&shard = shard_, id = id_] {
    if (PartitionHost* host = shard.host(id)) host->forget_expired_ids();
  });
}

// A copy forgets the batches that its source has forgotten.
void PartitionHost::forget_ended_batches() {
  if (partition_.batches().is_empty() || !serves() || !has_room() || is_copy()) return;
  const auto time = [](std::int64_t ms) { return std::clamp<std::int64_t>(ms, 0, share::kTimeMaxMs); };
  partition::ForgetJobBatches forget{time(shard_.dating_ms()), time(shard_.clock().due_ms()),
                                     shard_.state_budget().room_of(id_).is_full()};
  const metadata::QueueRules rules = queue_settings().rules.value_or(metadata::QueueRules());
  forget.needs = partition::ForgetJobBatches::Needs{time(rules.results_kept_ms()), 0};
  if (const metadata::Topic* topic = shard_.cluster().topic(rules.dead_letter_topic)) {
    const metadata::TopicSettings letters = topic_settings(topic->configs, shard_.options());
    const bool never_expire = letters.retention_ms < 0 || letters.queue.keeps_unfinished;
    forget.needs->letters_ms = never_expire ? share::kTimeMaxMs : time(letters.retention_ms);
  }
  if (!partition_.batches().is_changed_by(forget)) return;
  const multiraft::Proposal proposal{.kind = EntryKind::kCommand, .payload = partition::encode(forget)};
  // It is refused while the lead is handed over. The next leader proposes one.
  (void)replica_->propose({&proposal, 1});
}

}  // namespace kontiki::broker
