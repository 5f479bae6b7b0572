#include "broker/intake/checks.h"

#include "broker/intake/key_places.h"
#include "kafka/job_headers.h"

#include <array>
#include <limits>

namespace kontiki::broker::intake {
namespace {

using Topic = metadata::TopicSettings;
using enum Check::Batches;
using enum UnderLoad;

bool delivers_elsewhere(const Topic& topic) {
  return !topic.queue.delivery_topic.empty();
}

// A refusal of a moved batch would block its source for good. So moved batches are exempt from these checks:
// - structure: a broker has built the batch.
// - timestamps: the records have waited, so they may be old.
// - keys and delays: check_target() and the redrive look at the records before they leave their source.
// - priorities: check_target() looks at delayed records. Any other job with a wrong level is normal.
// - schemas: a delayed record is checked at its source, and a dead letter has the schema of its job.
// - features and children: a moved job has no token, and no parent.
// check_ids() refuses no moved batch. It gives the jobs of a redrive their ids again.
// check_partitions() refuses no moved batch. The source has chosen the partitions by the keys.
// check_job_batches() refuses none either, and announces the jobs that a redrive brings back.
constexpr auto kChecks = std::to_array<Check>({
    {check_structure, [](const Topic&) { return true; }, kCompressed, kSkip},
    {check_timestamps, [](const Topic&) { return true; }, kCompressed, kSkip},
    {check_keys, [](const Topic& topic) { return topic.is_compacted; }, kProduced, kSkip},
    {check_delays, [](const Topic& topic) { return delivers_elsewhere(topic) || topic.queue.obeys_ttl(); },
     kProduced, kWait},
    {check_priorities,
     [](const Topic& topic) { return topic.queue.rules && topic.queue.rules->has_priorities; }, kProduced,
     kWait},
    {check_target, delivers_elsewhere, kProduced, kWait},
    {check_schemas, [](const Topic& topic) { return topic.checks_schemas || delivers_elsewhere(topic); },
     kProduced, kWait},
    {check_children, [](const Topic& topic) { return topic.queue.rules.has_value(); }, kProduced, kWait},
    {check_partitions, [](const Topic& topic) { return topic.queue.rules && topic.queue.rules->is_ordered; },
     kAll, kWait},
    {check_ids, [](const Topic& topic) { return topic.queue.rules.has_value(); }, kAll, kWait},
    {check_features, [](const Topic& topic) { return topic.queue.rules.has_value(); }, kProduced, kWait},
    // This one needs the offsets that the repeats leave to the other jobs.
    {check_job_batches, [](const Topic& topic) { return topic.queue.rules.has_value(); }, kAll, kWait},
});
static_assert(kChecks.size() <= std::numeric_limits<decltype(CheckList::of_moved)>::digits);

}  // namespace

std::span<const Check> all_checks() {
  return kChecks;
}

CheckList checks_of_batch(CheckList of_topic, const RecordBatchView& batch) {
  static_assert(kChecks[kChecks.size() - 3].run == check_ids);
  constexpr std::uint16_t kIdsRow = 1u << (kChecks.size() - 3);
  if ((of_topic.of_uncompressed & kIdsRow) != 0 || batch.codec() != Codec::kNone) return of_topic;
  batch.for_each([&of_topic](const RecordBatchView::Record& first) {
    if (kafka::last_header(first, kafka::kRoutedTokenHeader)) of_topic.of_uncompressed |= kIdsRow;
    return false;
  });
  return of_topic;
}

CheckList with_key_places(CheckList checks, const metadata::Cluster& cluster, LogId partition) {
  static_assert(kChecks[kChecks.size() - 4].run == check_partitions);
  constexpr std::uint16_t kPlacesRow = 1u << (kChecks.size() - 4);
  const auto here = cluster.partition(partition);
  if (!here || !KeyPlaces::of(cluster, *here->topic)) return checks;
  checks.of_compressed |= kPlacesRow;
  checks.of_uncompressed |= kPlacesRow;
  checks.of_moved |= kPlacesRow;
  return checks;
}

CheckList CheckList::of(const metadata::TopicSettings& topic) {
  CheckList list{.compression = topic.compression};
  for (std::size_t row = 0; row < kChecks.size(); ++row) {
    const Check& check = kChecks[row];
    if (!check.is_needed(topic)) continue;
    const auto bit = static_cast<std::uint16_t>(1u << row);
    list.of_compressed |= bit;
    if (check.batches != kCompressed) list.of_uncompressed |= bit;
    if (check.batches == kAll) list.of_moved |= bit;
  }
  return list;
}

}  // namespace kontiki::broker::intake
