// A queue turns on priorities, unique ids and batches for the first job that asks for them, or it refuses that job.

#include "broker/intake/checks.h"
#include "kafka/first_place.h"
#include "kafka/job_headers.h"
#include "metadata/first_use.h"
#include "metadata/settings/queue_configs.h"

#include <set>
#include <utility>

namespace kontiki::broker::intake {
namespace {

using metadata::QueueFeature;

// Kafka's producers send no token, and their headers may be for other programs. A merge brings back an old job.
bool may_ask_for_features(const OpenBatch::Record& record) {
  bool has_token = false, is_merged = false;
  for_each_header(record, [&](const RecordHeader& header) {
    has_token |= kafka::is_token_header(header.name);
    is_merged |= header.name == kafka::kFirstPlaceHeader;
  });
  return has_token && !is_merged;
}

bool may_need_change(const Facts& facts, const metadata::QueueRules& rules) {
  return (facts.has_priority_headers && !rules.has_priorities) ||
         (facts.has_unique_id_headers && !rules.drops_repeats()) ||
         (facts.has_batch_headers && !rules.has_batches) ||
         metadata::check_own_tries(rules, facts.most_own_tries);
}

// Adds the features that the job asks for, and that the queue lacks.
std::optional<std::string> mistake_in_features(const OpenBatch::Record& record,
                                               const metadata::QueueRules& rules, std::size_t partitions,
                                               std::set<QueueFeature>& lacking) {
  std::optional<std::string> mistake = kafka::mistake_in_priority(record);
  if (!mistake) mistake = metadata::check_own_tries(rules, kafka::own_tries_of(record));
  for_each_header(record, [&](const RecordHeader& header) {
    const auto feature = metadata::feature_asked_by(header.name, as_text(header.value.value_or(Bytes())));
    if (mistake || !feature || metadata::has_feature(rules, *feature)) return;
    mistake = metadata::check_first_use(rules, partitions, *feature);
    lacking.insert(*feature);
  });
  return mistake;
}

}  // namespace

std::optional<Refusal> check_features(const OpenBatch& batch, const Arrival& arrival, Facts& facts) {
  const metadata::QueueRules& rules = *arrival.queue.rules;
  const auto here = may_need_change(facts, rules) ? arrival.cluster.partition(arrival.id) : std::nullopt;
  if (!here) return std::nullopt;
  const metadata::Topic& queue = *here->topic;
  const ProducedRecords none;
  const ProducedRecords& answers = facts.unique ? facts.unique->records : none;
  std::set<QueueFeature> lacking;
  BadRecords bad;
  batch.for_each([&](const OpenBatch::Record& record) {
    // A known token gets its first answer, whatever the settings are now.
    const auto* answer = answers.empty() ? nullptr : &answers[static_cast<std::size_t>(record.offset_delta)];
    if (answer != nullptr && !answer->is_repeat &&
        Offset(answer->offset) < arrival.partition.log_end_offset())
      return;
    if (!may_ask_for_features(record)) return;
    if (auto mistake = mistake_in_features(record, rules, queue.partitions.size(), lacking))
      bad.add(record.offset_delta, kafka::ErrorCode::kInvalidRecord, std::move(mistake));
  });
  if (!bad.is_empty() || lacking.empty()) return std::move(bad).refusal();

  facts.turns_on_batches = lacking.contains(QueueFeature::kBatches);
  metadata::SetTopicConfigs change{.id = queue.id, .set = {}, .remove = {}};
  // The partition gets a changed setting a moment after the metadata. The batch then only waits.
  const auto newest = metadata::queue_rules(queue.configs);
  if (newest && newest->unset == rules.unset && newest->is_ordered == rules.is_ordered)
    for (const QueueFeature feature : lacking) metadata::add_first_use(queue, feature, change);
  if (arrival.cluster.check(change) == metadata::Error::kInvalidConfig)
    return Refusal{kafka::ErrorCode::kInvalidRecord,
                   "the job needs a further setting, and the queue has too many: remove one"};
  facts.settings_first = std::move(change);
  return std::nullopt;
}

}  // namespace kontiki::broker::intake
