// PartitionHost: the calls into the room intake, and what follows from their outcomes.

#include "base/log.h"
#include "broker/intake/intake.h"
#include "broker/replicas/key_rule.h"
#include "broker/replicas/partition_host.h"
#include "broker/replicas/replicas.h"
#include "broker/replicas/state_budget.h"
#include "broker/shard/fresh_metadata.h"
#include "broker/shard/shard_context.h"
#include "metadata/settings/queue_partitioners.h"

#include <algorithm>
#include <utility>
#include <variant>

namespace kontiki::broker {

intake::Arrival PartitionHost::arrival(intake::Origin origin) const {
  std::span<const storage::LostEntries> lost;
  if (replica() != nullptr) lost = replica()->lost_entries();
  return {origin,
          id_,
          partition_,
          rare_->queue,
          shard_.cluster(),
          log_start(),
          shard_.dating_ms(),
          lost,
          shard_.state_budget().room_of(id_),
          shard_.options().default_cleanup_policy,
          name_.topic};
}

intake::Budget PartitionHost::unpacking_budget() const {
  return {shard_.unpacking(), shard_.clock().monotonic_us(), shard_.options().limits.decompressed_bytes_max};
}

PartitionHost::Progress PartitionHost::take_in(const Slice& batch, partition::Admission admission,
                                               intake::Origin origin, std::int64_t deadline_us,
                                               ProduceDone& done) {
  if (!has_room()) return Progress::kNoRoom;
  const RecordBatchView header = *RecordBatchView::parse(batch.bytes());
  intake::CheckList checks = intake::checks_of_batch(checks_, header);
  // A subscription begins in each partition of its topic.
  if (!partition_.share_groups().is_empty() && !rare_->queue.rules)
    checks = intake::with_key_places(checks, shard_.cluster(), id_);
  if (checks.rows(origin, header.codec() != Codec::kNone) == 0 &&
      checks_.compression.type == metadata::CompressionType::kProducer)
    return propose(batch, admission, done);
  if (rare_->awaits_settings) return Progress::kNoRoom;
  intake::Outcome outcome =
      intake::take_in(batch, std::move(admission), checks, arrival(origin), unpacking_budget());
  if (auto* refusal = std::get_if<intake::Refusal>(&outcome)) return refuse(batch, std::move(*refusal), done);
  if (auto* postponed = std::get_if<intake::Postponed>(&outcome)) {
    if (postponed->until_change) change_settings(std::move(*postponed->until_change));
    return Progress::kNoRoom;
  }
  auto& accepted = std::get<intake::Accepted>(outcome);

  if (const std::optional<bool> has_times = accepted.facts.has_time_headers)
    rare_.edit().plain_from =
        *has_times ? share::kOffsetMax : std::min(plain_from(), accepted.admission.base_offset);
  const bool is_read_again = accepted.facts.has_time_headers.has_value() || origin == intake::Origin::kMove;
  if (is_read_again && !accepted.unpacked.empty())
    shard_.replicas().recent_batches().add(accepted.batch, std::move(accepted.unpacked));
  if (accepted.facts.unique) return propose_unique(accepted, deadline_us, done);
  if (accepted.facts.lacks_ids) rare_.edit().batch_without_ids = accepted.admission.base_offset;
  const Progress progress = propose(accepted.batch, accepted.admission, done, nullptr, accepted.joins());
  if (Rare* rare = rare_.find()) rare->batch_without_ids = kNoOffset;
  return progress;
}

// The result is not needed. The waiting batch is checked against the settings that the topic has afterwards, and asks
// for a change again if it still needs one.
void PartitionHost::change_settings(metadata::SetTopicConfigs change) {
  constexpr std::int64_t kFirstUseTimeoutUs = 5'000'000;
  if (change.set.empty()) return;
  rare_.edit().awaits_settings = true;
  const auto go_on = [&shard = shard_, id = id_] {
    if (PartitionHost* host = shard.is_stopped() ? nullptr : shard.host(id))
      host->rare_.edit().awaits_settings = false;
  };
  if (change.set.contains(std::string(metadata::kQueuePartitioners)))
    return learn_key_rule(shard_, std::move(change), false, go_on);
  auto submitted = [go_on, queue = name_.topic, settings = change.set](const SubmitResult& result) {
    if (result && result->error == metadata::Error::kNone)
      for (const auto& [setting, value] : settings)
        log(LogLevel::kInfo, "The queue {} now has {}={}, because a job needs it.", queue, setting, value);
    go_on();
  };
  shard_.submit(std::move(change), kFirstUseTimeoutUs, std::move(submitted));
}

PartitionHost::Progress PartitionHost::refuse_timestamps(QueuedBatch& next,
                                                         const partition::Admission& refused) {
  auto refusal = intake::name_bad_records(next.batch, refused, checks_, arrival(intake::Origin::kProducer),
                                          unpacking_budget());
  return refusal ? refuse(next.batch, std::move(*refusal), next.done) : Progress::kNoRoom;
}

PartitionHost::Progress PartitionHost::refuse(const Slice& batch, intake::Refusal refusal,
                                              ProduceDone& done) {
  if (refusal.missed_schemas) {
    const std::optional<bool> is_current = shard_.fresh_metadata().outcome_of(*refusal.missed_schemas);
    if (!is_current) {
      rare_.edit().awaits_settings = true;
      shard_.fresh_metadata().catch_up_for(*refusal.missed_schemas, [&shard = shard_, id = id_](bool) {
        if (PartitionHost* host = shard.host(id)) host->rare_.edit().awaits_settings = false;
      });
      return Progress::kNoRoom;
    }
    if (!*is_current)
      refusal = {kafka::ErrorCode::kNotEnoughReplicas,
                 "the broker does not know a record's schema, and the metadata has no majority"};
  }
  if (kafka::is_retriable(refusal.error)) note_refused(sequence_of(batch));
  if (!refusal.note.empty() && shard_.replicas().may_log_refusal(shard_.clock().monotonic_us()))
    log(LogLevel::kWarning,
        "Partition {}-{} has refused a batch: {}. The log names only some of these refusals.", name().topic,
        name().partition, refusal.note);
  ProduceResult result = failure(refusal.error, std::move(refusal.message));
  for (auto& [place, mistake] : refusal.records) result.bad_records.push_back({place, std::move(mistake)});
  done(std::move(result));
  return Progress::kHandled;
}

}  // namespace kontiki::broker
