#include "metadata/settings/sqs_rules.h"

#include "metadata/queues.h"
#include "metadata/settings/sqs_configs.h"
#include "metadata/settings/topic_configs.h"

#include <fmt/format.h>

#include <string_view>

namespace kontiki::metadata {
namespace {

bool allows_source(const Configs& configs, std::string_view source) {
  const std::string sources = fmt::format(",{},", topic_config_value(configs, kSqsRedriveSources));
  return sources.contains(fmt::format(",{},", source)) || sources.contains(fmt::format(",{},", kAllSources));
}

}  // namespace

std::optional<std::string> check_sqs_configs(const Cluster& cluster, const std::string& topic,
                                             const Configs& set) {
  const Topic* target = cluster.topic(topic_config_value(set, kQueueDeadLetters));
  if (target != nullptr && !allows_source(target->configs, topic))
    return fmt::format(
        "\"{}\" takes no dead letters of \"{}\": change its RedriveAllowPolicy, which is the setting {}",
        target->name, topic, kSqsRedriveSources);
  if (topic_config_value(set, kSqsRedriveSources) == kAllSources) return std::nullopt;
  // The message leaves out the queue's name, since the user may have no right to describe it.
  for (const auto& [name, source] : cluster.topics())
    if (is_queue(source.configs) && topic_config_value(source.configs, kQueueDeadLetters) == topic &&
        !allows_source(set, name))
      return fmt::format(
          "this RedriveAllowPolicy ({}) shuts out a queue that sends its dead letters to \"{}\": allow "
          "that queue, or change its RedrivePolicy first. ListDeadLetterSourceQueues names it",
          kSqsRedriveSources, topic);
  return std::nullopt;
}

}  // namespace kontiki::metadata
