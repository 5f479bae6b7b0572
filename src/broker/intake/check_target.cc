// A record for a delivery.topic must suit that topic. The target cannot refuse it later, since that would hold up
// all records behind it.

#include "broker/intake/checks.h"
#include "broker/shard/default_policy.h"
#include "kafka/job_headers.h"
#include "partition/record_times.h"

#include <fmt/format.h>

#include <utility>

namespace kontiki::broker::intake {

std::optional<Refusal> check_target(const OpenBatch& batch, const Arrival& arrival, Facts&) {
  const metadata::Topic* target = arrival.cluster.topic(arrival.queue.delivery_topic);
  if (target == nullptr) return std::nullopt;  // the records wait for it
  const auto setting = [&](std::string_view name) {
    return metadata::topic_config_value(target->configs, name);
  };
  const bool needs_keys = cleanup_policy_of(target->configs, arrival.default_policy).contains("compact");
  const bool obeys_ttl = setting("record.ttl.enable") == "true" || setting(metadata::kQueueEnable) == "true";
  if (!needs_keys && !obeys_ttl) return std::nullopt;
  const bool has_priorities = setting(metadata::kQueuePriorities) == "true";
  const bool is_queue = setting(metadata::kQueueEnable) == "true";
  BadRecords bad;
  batch.for_each([&](const OpenBatch::Record& record) {
    auto mistake = needs_keys && !record.key ? "it is compacted, so every record needs a key"
                                             : partition::mistake_in_times(record, {.ttl = obeys_ttl});
    if (!mistake && has_priorities) mistake = kafka::mistake_in_priority(record);
    if (!mistake && is_queue && !JobBatchFields::of(record).is_empty())
      mistake = "a member or a follower of a batch has to go to its queue directly";
    if (mistake)
      bad.add(record.offset_delta, kafka::ErrorCode::kInvalidRecord,
              fmt::format("the delivery.topic \"{}\" does not take the record: {}", target->name, *mistake));
  });
  return std::move(bad).refusal();
}

}  // namespace kontiki::broker::intake
