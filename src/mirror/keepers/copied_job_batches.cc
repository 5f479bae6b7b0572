#include "mirror/keepers/copied_job_batches.h"

#include "kafka/messages/job_batches.h"
#include "metadata/settings/queue_rules.h"

#include <fmt/format.h>

namespace kontiki::mirror {

bool has_rule_of_batches(const SettingValues& settings) {
  const auto rule = settings.find(std::string(metadata::kQueueBatches));
  return rule != settings.end() && rule->second == "true";
}

Task<bool> knows_a_batch(Client& source, const TopicPartition& queue) {
  const kafka::DescribeBatchesRequest request{
      .topic = queue.topic, .partition = queue.partition, .count_max = 1};
  const std::string action = fmt::format("list the batches of the queue '{}' at the source", queue.topic);
  const auto listed = co_await source.ask_leader(queue, request, action, Wait(request.timeout_ms));
  co_return !listed.batches.empty();
}

std::string late_members_text(const std::string& queue) {
  return fmt::format(
      "The copy of '{}' is behind, and may lack members of batches. So its jobs stay unfinished in this cluster.",
      queue);
}

}  // namespace kontiki::mirror
