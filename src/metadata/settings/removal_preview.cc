#include "metadata/settings/removal_preview.h"

#include <algorithm>
#include <cmath>

namespace kontiki::metadata {
namespace {

std::optional<std::int64_t> fact_of(const RemovalFacts::ByPartition& facts, std::int32_t partition) {
  const auto found = facts.find(partition);
  return found == facts.end() || found->second < 0 ? std::nullopt : std::optional(found->second);
}

OffsetGaps gaps_of(const RemovalFacts& facts, std::int32_t partition) {
  const auto found = facts.gaps.find(partition);
  return found == facts.gaps.end() ? OffsetGaps() : found->second;
}

// The offset behind this share of the messages from `start` to `end`.
Offset behind_share(const OffsetGaps& gaps, Offset start, Offset end, double share) {
  const double messages = std::ceil(share * static_cast<double>(gaps.messages_in(start, end)));
  Offset behind = start + static_cast<std::int64_t>(messages);
  for (const OffsetGap& gap : gaps.all())
    if (gap.to > start && gap.from < behind) behind = behind + (gap.to - std::max(gap.from, start));
  return behind;
}

// Nothing is finished before the first group begins, and a group holds a partition that it has not read yet.
std::int64_t first_unfinished(const std::vector<RemovalFacts::ByPartition>& groups, std::int32_t partition) {
  std::int64_t first = groups.empty() ? 0 : INT64_MAX;
  for (const auto& starts : groups) first = std::min(first, fact_of(starts, partition).value_or(0));
  return first;
}

}  // namespace

bool RemovalPreview::is_needed(const Changes& changes) {
  return std::ranges::any_of(changes, [](const auto& change) {
    const std::string& name = change.first;
    return name.starts_with("retention.") || name == "cleanup.policy" || name == "min.compaction.lag.ms" ||
           name == "delete.retention.ms" || name == kDeliveryTopic;
  });
}

RemovalPreview::RemovalPreview(Configs values, const Configs& defaults, const Changes& changes,
                               std::int64_t now_ms)
    : now_ms_(now_ms) {
  const TopicSettings before = topic_settings(values);
  for (const auto& [name, value] : changes) {
    values.erase(name);
    if (value)
      values[name] = tidy_topic_config(name, *value);
    else if (defaults.contains(name))
      values[name] = defaults.at(name);
  }
  after_ = topic_settings(values);
  compacts_more_ = after_.is_compacted &&
                   (!before.is_compacted || after_.min_compaction_lag_ms < before.min_compaction_lag_ms ||
                    after_.delete_retention_ms < before.delete_retention_ms);
}

std::int64_t RemovalPreview::time_before(std::int64_t age_ms) const {
  return std::max<std::int64_t>(0, now_ms_ - age_ms);
}

std::vector<std::int64_t> RemovalPreview::times_ms() const {
  std::vector<std::int64_t> times;
  for (const std::int64_t age_ms : {after_.retention_ms, after_.queue.retention_finished_ms,
                                    compacts_more_ ? after_.min_compaction_lag_ms : std::int64_t{-1}})
    if (age_ms >= 0) times.push_back(time_before(age_ms));
  return times;
}

// A negative age is no limit.
std::optional<std::int64_t> RemovalPreview::first_younger(const RemovalFacts& facts, std::int32_t partition,
                                                          std::int64_t age_ms) const {
  if (age_ms < 0) return 0;
  const auto found = facts.offsets_at.find(time_before(age_ms));
  return found == facts.offsets_at.end() ? std::nullopt : fact_of(found->second, partition);
}

// The rules of storage::Retention, without its segments. The partition's start and end are known.
std::optional<std::int64_t> RemovalPreview::first_kept(const RemovalFacts& facts,
                                                       std::int32_t partition) const {
  const std::int64_t start = facts.starts.at(partition);
  const std::int64_t end = facts.ends.at(partition);
  const auto young = first_younger(facts, partition, after_.retention_ms);
  const auto young_finished = first_younger(facts, partition, after_.queue.retention_finished_ms);
  const auto size = fact_of(facts.sizes, partition);
  if (!young || !young_finished || (needs_sizes() && !size) || (needs_share_starts() && !facts.share_starts))
    return std::nullopt;
  std::int64_t kept = *young;
  // This estimate takes all messages to be of one size.
  if (needs_sizes() && *size > after_.retention_bytes) {
    const double surplus = static_cast<double>(*size - after_.retention_bytes) / static_cast<double>(*size);
    kept = std::max(kept, behind_share(gaps_of(facts, partition), Offset(start), Offset(end), surplus).value);
  }
  if (needs_share_starts()) {
    const std::int64_t unfinished = first_unfinished(*facts.share_starts, partition);
    kept = std::max(kept, std::min(*young_finished, unfinished));
    if (after_.queue.keeps_unfinished) kept = std::min(kept, unfinished);
  }
  return std::max(start, std::min(kept, end));
}

Removal RemovalPreview::count(const RemovalFacts& facts) const {
  const Removal unknown{-1, compacts_more_ ? -1 : 0};
  Removal sum;
  for (std::int32_t partition = 0; partition < facts.partitions; ++partition) {
    const auto start = fact_of(facts.starts, partition);
    if (!start || !fact_of(facts.ends, partition)) return unknown;
    const auto kept = first_kept(facts, partition);
    const auto uncompacted =
        first_younger(facts, partition, compacts_more_ ? after_.min_compaction_lag_ms : -1);
    if (!kept || !uncompacted) return unknown;
    const OffsetGaps gaps = gaps_of(facts, partition);
    sum.removed += gaps.messages_in(Offset(*start), Offset(*kept));
    sum.compacted += gaps.messages_in(Offset(*kept), Offset(*uncompacted));
  }
  return facts.partitions > 0 ? sum : unknown;
}

}  // namespace kontiki::metadata
