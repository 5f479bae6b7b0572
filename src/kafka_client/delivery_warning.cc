// The warning for a topic with messages that gets a delivery.topic.
#include "kafka_client/offsets.h"
#include "kafka_client/settings.h"
#include "kafka_client/warnings.h"
#include "metadata/settings/topic_configs.h"

#include <fmt/format.h>

namespace kontiki::kafka_client {
namespace {

// A topic that has a target already has delivered its messages.
Task<std::int64_t> count_undelivered(Client& client, const std::string& name) {
  const auto settings = co_await read_settings(client, SettingsOf::kTopic, name);
  for (const Setting& setting : settings)
    if (setting.name == metadata::kDeliveryTopic && !setting.value.value_or("").empty()) co_return 0;
  const TopicRef topic = co_await client.topic(name);
  const auto partitions = partitions_of(*topic);
  const Offsets starts = co_await offsets_at(client, partitions, kBeginning);
  const LogEnds ends = co_await ends_with_gaps(client, partitions);
  std::int64_t count = 0;
  for (const TopicPartition& one : partitions) count += ends.messages_from(one, offset_in(starts, one));
  co_return count;
}

}  // namespace

Task<std::string> delivery_warning(Client& client, const std::string& topic, const SettingChanges& changes) {
  const auto change = changes.find(std::string(metadata::kDeliveryTopic));
  const std::string target = change == changes.end() ? "" : change->second.value_or("");
  if (target.empty()) co_return "";
  const auto counting = count_undelivered(client, topic);
  const auto count = co_await attempt(counting);
  if (count && *count == 0) co_return "";
  const std::string number = count ? fmt::format("up to {}", *count) : "they cannot be counted";
  co_return fmt::format("The messages that '{}' already has are also delivered to '{}': {}.", topic, target,
                        number);
}

}  // namespace kontiki::kafka_client
