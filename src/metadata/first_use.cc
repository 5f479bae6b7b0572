#include "metadata/first_use.h"

#include "metadata/levels.h"
#include "model/job_batch_headers.h"
#include "model/job_option_headers.h"
#include "model/priority.h"

#include <fmt/format.h>

#include <array>
#include <utility>

namespace kontiki::metadata {
namespace {

struct FeatureRow {
  std::string_view name;  // for people
  std::string_view setting;
  std::string_view value;
  bool QueueRules::Unset::* is_unset;
};

const FeatureRow& row_of_feature(QueueFeature feature) {
  static constexpr std::array<FeatureRow, 3> kRows{{
      {"priorities", kQueuePriorities, "true", &QueueRules::Unset::priorities},
      {"unique ids", kQueueUniqueUntil, "finished", &QueueRules::Unset::unique_ids},
      {"batches", kQueueBatches, "true", &QueueRules::Unset::batches},
  }};
  return kRows.at(std::to_underlying(feature));
}

}  // namespace

std::optional<QueueFeature> feature_asked_by(std::string_view header, std::string_view value) {
  if (header == kPriorityHeader && parse_priority(value) != Priority::kNormal)
    return QueueFeature::kPriorities;
  if (header == kUniqueIdHeader) return QueueFeature::kUniqueIds;
  if (is_batch_header(header)) return QueueFeature::kBatches;
  return std::nullopt;
}

bool has_feature(const QueueRules& rules, QueueFeature feature) {
  if (feature == QueueFeature::kPriorities) return rules.has_priorities;
  return feature == QueueFeature::kBatches ? rules.has_batches : rules.drops_repeats();
}

std::optional<std::string> check_first_use(const QueueRules& rules, std::size_t partitions,
                                           QueueFeature feature) {
  if (has_feature(rules, feature)) return std::nullopt;
  const FeatureRow& row = row_of_feature(feature);
  if (partitions > 1)
    return fmt::format("{} need a queue of one partition, and this one has {}: use another queue", row.name,
                       partitions);
  if (rules.is_ordered && feature != QueueFeature::kUniqueIds)
    return fmt::format("{} would break the order of keys in this ordered queue: use another queue", row.name);
  if (!(rules.unset.*row.is_unset))
    return fmt::format("{} are turned off in this queue: set its {} to {}", row.name, row.setting, row.value);
  return std::nullopt;
}

std::optional<std::string> check_first_use(const QueueRules& rules, std::size_t partitions,
                                           QueueFeature feature, std::uint32_t level) {
  auto refusal = check_first_use(rules, partitions, feature);
  if (refusal || has_feature(rules, feature) || level >= kLevelOfFirstUse) return refusal;
  const FeatureRow& row = row_of_feature(feature);
  return fmt::format("{} need a setting of this queue until all brokers are upgraded: set its {} to {}",
                     row.name, row.setting, row.value);
}

void add_first_use(const Topic& queue, QueueFeature feature, SetTopicConfigs& change) {
  const FeatureRow& row = row_of_feature(feature);
  change.set[std::string(row.setting)] = row.value;
  for (const std::string_view name : {row.setting, kQueueEnable, kQueueOrdered, kQueueUnique}) {
    const auto stored = queue.configs.find(std::string(name));
    change.expected[std::string(name)] = stored == queue.configs.end() ? "" : stored->second;
  }
}

std::optional<std::string> check_own_tries(const QueueRules& rules, std::int64_t tries) {
  if (rules.tries == kUnlimitedTries || tries <= rules.tries) return std::nullopt;
  if (rules.tries == 1)
    return fmt::format(
        "the job asks for {} tries, but this queue runs each job only once: raise the queue's tries", tries);
  if (tries > kOwnTriesMax)
    return fmt::format("the job asks for {} tries: ask for {} at most, or give the queue unlimited tries",
                       tries, kOwnTriesMax);
  return std::nullopt;
}

}  // namespace kontiki::metadata
