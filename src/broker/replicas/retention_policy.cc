#include "broker/replicas/retention_policy.h"

#include "broker/replicas/job_record_filter.h"
#include "broker/replicas/key_compaction.h"
#include "broker/shard/shard_context.h"
#include "kafka/dead_letter.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::size_t kCompactedSegmentBytes = 64u << 20;
// A key takes at most so many bytes in a KeyTable.
constexpr std::size_t kBytesPerKey = 64;

}  // namespace

void RetentionPolicy::set_settings(const metadata::TopicSettings& settings) {
  set_keep(settings);
  if (Rare* rare = rare_.find()) rare->shared_start.settings_changed();
  if (rare_->compacted) rare_.edit().compacted.reset();
  if (settings.is_compacted)
    rare_.edit().compacted = {.dirty_share_min = settings.min_cleanable_dirty_ratio,
                              .lag_ms = settings.min_compaction_lag_ms,
                              .lag_max_ms = settings.max_compaction_lag_ms,
                              .segment_ms = settings.segment_ms,
                              .deletions_stay_ms = settings.delete_retention_ms};
  if (settings.segment_ms != rare_->segment_ms) rare_.edit().segment_ms = settings.segment_ms;
  const LocalLimits local{settings.local_retention_ms, settings.local_retention_bytes};
  const bool is_lowered = storage::is_lower_limit(local.time_ms, rare_->local.time_ms) ||
                          storage::is_lower_limit(local.bytes, rare_->local.bytes);
  if (local != rare_->local) rare_.edit().local = local;
  multiraft::Replica* replica = host_.replica();
  if (replica == nullptr) return;
  // A segment is compacted only when it takes no more entries.
  const auto segment_bytes = static_cast<std::size_t>(settings.segment_bytes);
  replica->set_segment_bytes(rare_->compacted ? std::min(segment_bytes, kCompactedSegmentBytes)
                                              : segment_bytes);
  replica->set_retention({.bytes = settings.retention_bytes, .time_ms = settings.retention_ms});
  if (is_lowered) replica->give_back_soon();
}

void RetentionPolicy::report_unreadable_batch() {
  ShardContext& shard = host_.shard();
  std::optional<Offset>& last = *rare_->unreadable;
  if (last && rare_->compacted && *last >= host_.log_start())
    return shard.findings().raise(
        {FindingKind::kNotCompacted, shard.self(), host_.id(),
         fmt::format(
             "broker {} cannot compact the batch that ends at offset {}: it is too large when unpacked, or malformed",
             shard.self().value, last->value),
         "Replaced and deleted values stay in that batch, and new deletions of keys stay too. Give its producer a smaller "
         "batch.size. A trim removes the batch, but also all earlier messages of the partition. So first write every key "
         "again whose newest value is at or below that offset."});
  if (std::exchange(last, std::nullopt))
    shard.findings().clear(FindingKind::kNotCompacted, shard.self(), host_.id());
}

void RetentionPolicy::upkeep() {
  if (rare_->unreadable != nullptr) report_unreadable_batch();
  if (ends_to_note() != nullptr) return;
  const bool is_expiring =
      !rare_->shared_start.is_spent(state().deleted_below(), host_.shard().clock().monotonic_us());
  if (!is_expiring && !rare_->compacted && rare_->segment_ms == Rare().segment_ms &&
      rare_->local == LocalLimits())
    return rare_.reset();
  rare_.edit().ends = {};
}

void RetentionPolicy::restore(partition::RecentEnds ends) {
  if (!ends.is_empty()) rare_.edit().ends = std::move(ends);
}

void RetentionPolicy::set_keep(const metadata::TopicSettings& settings) {
  std::int64_t keep_ms = settings.queue.retention_finished_ms;
  // Where retention.ms also ends unfinished jobs, it counts from the add.
  if (storage::is_lower_limit(settings.retention_ms, keep_ms))
    keep_ms = settings.queue.keeps_unfinished ? settings.retention_ms : -1;
  const auto of_queue = settings.queue.rules ? std::optional(keep_ms) : std::nullopt;
  if (of_queue != rare_->keep_ms) rare_.edit().keep_ms = of_queue;
}

std::int64_t RetentionPolicy::kept_since_ms() const {
  const std::int64_t keep_ms = rare_->keep_ms.value_or(-1);
  const std::int64_t now_ms =
      host_.shard().clock().monotonic_us() / 1000 + host_.shard().wall_ahead().expiring_ms;
  return keep_ms < 0 || now_ms < keep_ms ? 0 : now_ms - keep_ms;
}

partition::RecentEnds* RetentionPolicy::ends_to_note() {
  if (!rare_->keep_ms) return nullptr;
  partition::RecentEnds& ends = rare_.edit().ends;
  ends.set_time(host_.shard().dating_ms(), *rare_->keep_ms);
  ends.forget_before(kept_since_ms());
  return &ends;
}

partition::RecentEnds::Since RetentionPolicy::kept_ends() const {
  if (rare_->keep_ms.value_or(-1) < 0 || !holds_segments()) return {};
  // Where room is short, finishing an old backlog must free it at once.
  const std::int64_t bytes_max = host_.replica()->retention().bytes;
  if (host_.replica()->is_short_of_room() ||
      (bytes_max >= 0 && std::cmp_greater(host_.replica()->size_bytes(), bytes_max)))
    return {};
  return {&rare_->ends, kept_since_ms()};
}

Offset RetentionPolicy::to_be_moved_from() const {
  Offset first = state().to_be_moved_from();
  if (!queue().delivery_topic.empty()) first = std::min(first, state().moves().scheduled_end());
  return first;
}

bool RetentionPolicy::awaits_group() const {
  const share::Groups& groups = state().share_groups();
  if (groups.is_empty()) return true;
  // A group that reads the topic has finished nothing before its window is committed.
  for (const auto& [group, hold] : host_.subscriptions())
    if (groups.find(group) == nullptr) return true;
  if (!queue().keeps_unfinished || queue().rules) return false;
  // All letters are open until the first redrive or drop makes their group, whatever other groups have read.
  const auto ref = host_.shard().cluster().partition(host_.id());
  return ref && metadata::topic_config_value(ref->topic->configs, metadata::kTakesDeadLetters) == "true" &&
         groups.find(kafka::redrive_group(ref->topic->name)) == nullptr;
}

Offset RetentionPolicy::unfinished_from() const {
  return awaits_group() ? Offset(0) : state().unfinished_from();
}

bool RetentionPolicy::holds_segments() const {
  return !rare_->compacted;
}

bool RetentionPolicy::expires_jobs_itself() const {
  return !host_.is_copy() && queue().delays_jobs() && !queue().keeps_unfinished;
}

bool RetentionPolicy::keeps_unfinished() const {
  return queue().keeps_unfinished || (host_.is_copy() && queue().delays_jobs()) ||
         (expires_jobs_itself() && host_.replica()->retention().bytes < 0);
}

void RetentionPolicy::adjust(storage::Retention& retention) const {
  adjust_for_jobs(retention);
  // No object has a step, and those of a redriven job stand before its record.
  if (host_.replica() != nullptr && !state().steps().is_empty())
    if (const auto entry = state().steps().next_live_entry(host_.replica()->log_start().index + 1))
      retention.keep_entries_from = *entry;
  if (shares_start()) adjust_for_shared_start(retention);
  if (!state().is_tiered()) return;
  const multiraft::Replica* replica = host_.replica();
  retention.segment_ms = rare_->segment_ms;
  retention.counted = storage::Counted::kWithoutCommands;
  keep_until_uploaded(
      retention, rare_->local, state(),
      replica != nullptr && replica->has_held() ? replica->log_start().next_offset : Offset(0));
}

// A tiered partition's replicas drop only what the bucket has. A copy's start follows its source.
bool RetentionPolicy::shares_start() const {
  return !state().is_tiered() && !host_.is_copy();
}

void RetentionPolicy::adjust_for_shared_start(storage::Retention& retention) const {
  const storage::Expired& agreed = rare_->shared_start.agreed();
  retention.below = std::max(retention.below, agreed.start);
  // Held segments keep the records of open transactions.
  if (host_.replica() != nullptr && host_.replica()->has_held())
    retention.keep_from = std::min(retention.keep_from, state().last_stable_offset());
  retention.keep_from = std::max(retention.keep_from, retention.below);
  // Only finished jobs go before an earlier record. A group may have gone back since the agreement.
  const bool is_filtered = keeps_unfinished() || !queue().delivery_topic.empty();
  const Offset held_below =
      is_filtered ? agreed.held_below : std::min(agreed.held_below, retention.finished_below);
  retention.agreed_below = rare_->compacted ? retention.below : std::max(retention.below, held_below);
}

multiraft::ExpiryLimits RetentionPolicy::limits(std::uint64_t asker_bytes) const {
  const multiraft::Replica& replica = *host_.replica();
  storage::Retention retention = replica.retention();
  adjust_for_jobs(retention);
  // A less compacted replica may drop only as many bytes as this one has too many.
  if (rare_->compacted && retention.bytes >= 0) {
    const auto more = static_cast<std::int64_t>(asker_bytes - std::min(asker_bytes, replica.size_bytes()));
    retention.bytes += std::min(more, std::numeric_limits<std::int64_t>::max() - retention.bytes);
  }
  multiraft::ExpiryLimits own = multiraft::ExpiryLimits::of(
      retention, host_.shard().clock().monotonic_us() / 1000 + host_.shard().wall_ahead().expiring_ms);
  // Here no replica drops a record for that time. The leader finishes the jobs by it, and by the clock of due times.
  if (expires_jobs_itself())
    own.expired_before_ms =
        multiraft::ExpiryLimits::of(replica.retention(), host_.shard().clock().due_ms()).expired_before_ms;
  return own;
}

partition::ExpireRecords RetentionPolicy::expiry_below(Offset offset) const {
  offset = std::min(offset, to_be_moved_from());
  return {keeps_unfinished() ? std::min(offset, unfinished_from()) : offset, keeps_unfinished()};
}

bool RetentionPolicy::awaits_upload(Offset end) const {
  const multiraft::Replica& replica = *host_.replica();
  if (replica.has_held() && replica.log_start().next_offset > state().tier().end()) return true;
  return replica.would_free_more(end, Offset(0));
}

void RetentionPolicy::adjust_for_jobs(storage::Retention& retention) const {
  retention.segment_ms = rare_->segment_ms;
  const std::int64_t finished_ms = queue().retention_finished_ms;
  const std::int64_t life_ms =
      storage::is_lower_limit(finished_ms, retention.time_ms) ? finished_ms : retention.time_ms;
  // Without a time, nothing else takes the bytes of trimmed records. A log at its size loses them soon without a copy.
  if (life_ms < 0 && retention.below > Offset(0)) {
    const multiraft::Replica* replica = host_.replica();
    if (retention.bytes < 0 || (replica != nullptr && std::cmp_less(replica->size_bytes(), retention.bytes)))
      retention.deleted_ms = 0;
  }
  if (host_.is_copy()) {
    // Its start follows the source. Behind a job that waits, it frees the finished ones by the source's rules.
    if (!host_.takes_copied() || !(keeps_unfinished() || !queue().delivery_topic.empty())) {
      retention = {.below = retention.below,
                   .segment_ms = retention.segment_ms,
                   .deleted_ms = life_ms < 0 ? retention.deleted_ms : std::max<std::int64_t>(life_ms, 1)};
      return;
    }
    retention.keep_from = state().deleted_below();
    retention.counted = storage::Counted::kWithoutCommands;
    retention.finished_below = unfinished_from();
    retention.finished_ms = queue().retention_finished_ms;
    return;
  }
  const Offset unfinished = unfinished_from();
  Offset needed = std::min(to_be_moved_from(), kept_ends().next(host_.log_start()));
  if (keeps_unfinished()) needed = std::min(needed, unfinished);
  retention.keep_from = std::max(needed, state().deleted_below());
  retention.counted = storage::Counted::kWithoutCommands;
  retention.finished_below = unfinished;
  retention.finished_ms = queue().retention_finished_ms;
  if (!expires_jobs_itself()) return;
  if (storage::is_lower_limit(retention.time_ms, retention.finished_ms))
    retention.finished_ms = retention.time_ms;
  retention.time_ms = -1;
}

std::optional<storage::Holding> RetentionPolicy::holding() const {
  const bool takes_more = (keeps_unfinished() || !queue().delivery_topic.empty()) && holds_segments() &&
                          (!host_.is_copy() || host_.takes_copied());
  const multiraft::Replica& replica = *host_.replica();
  // A rewrite would take expired records whether or not they are uploaded.
  const bool erases_overdue = !state().is_tiered();
  const bool holds_some = takes_more || (erases_overdue && replica.state.has_overdue) || rare_->compacted;
  // A leader's snapshot may bring held segments, whatever this broker knows of the topic's settings.
  if (!holds_some && !replica.has_held() && !replica.state.snapshot_under_way) return std::nullopt;
  const auto rules = [this] {
    return partition::NeededOffsets::Rules{.keeps_unfinished = keeps_unfinished(),
                                           .awaits_group = awaits_group(),
                                           .moves_all_away = !queue().delivery_topic.empty(),
                                           .kept_ends = kept_ends()};
  };
  // Every replica removes its aborted records long before the first one forgets that they were aborted.
  return storage::Holding{
      .filter = std::make_shared<JobRecordFilter>(state(), rules,
                                                  host_.shard().options().limits.decompressed_bytes_max,
                                                  rare_->compacted.has_value(), shares_start()),
      .takes_more = takes_more,
      .keeps_unfinished = keeps_unfinished(),
      .wants_aborted_gone = state().transactions().fates_bytes() > limits::kFatesBytesMax / 4,
      .erases_overdue = erases_overdue,
      // Mirrors and restores store the default as a setting, so only another value is the owner's choice.
      .erases_daily =
          takes_more && queue().retention_finished_ms >= 0 && rare_->segment_ms == Rare().segment_ms};
}

std::optional<multiraft::CompactionRule> RetentionPolicy::compaction_rule() const {
  if (!rare_->compacted) return std::nullopt;
  multiraft::CompactionRule rule = *rare_->compacted;
  rule.below = state().last_stable_offset();  // what comes after it may yet be aborted
  rule.below = std::min(rule.below, to_be_moved_from());
  return rule;
}

std::unique_ptr<storage::Compaction> RetentionPolicy::compaction(std::int64_t wall_ms) {
  const BrokerLimits& limits = host_.shard().options().limits;
  const auto needed_from = std::make_shared<std::optional<Offset>>();
  host_.shard().ask_compacted(*host_.replica(), [needed_from](Offset below) { *needed_from = below; });
  if (rare_->unreadable == nullptr) rare_.edit().unreadable = std::make_shared<std::optional<Offset>>();
  return std::make_unique<KeyCompaction>(KeyCompaction::Options{
      .now_ms = wall_ms,
      .delete_retention_ms = rare_->compacted->deletions_stay_ms,
      .keys_max = limits.compaction_bytes_max / host_.shard().shard_count() / kBytesPerKey,
      .decompressed_bytes_max = limits.decompressed_bytes_max,
      .seed = host_.shard().prng().next(),
      .transactions = state().transactions(),
      .needed_from = needed_from,
      .unreadable = rare_->unreadable});
}

}  // namespace kontiki::broker
