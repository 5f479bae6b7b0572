#include "broker/api/queues/letter_kind.h"

#include "kafka/dead_letter.h"
#include "metadata/queues.h"
#include "metadata/settings/topic_configs.h"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>

namespace kontiki::broker {
namespace {

// A topic that was deleted and made anew takes the letters of a queue without the setting.
bool gets_letters_of_a_queue(const metadata::Cluster& cluster, std::string_view name) {
  return std::ranges::any_of(cluster.topics(), [&](const auto& other) {
    return metadata::is_queue(other.second.configs) &&
           metadata::topic_config_value(other.second.configs, metadata::kQueueDeadLetters) == name;
  });
}

}  // namespace

Result<LetterKind, std::string> letter_kind(const metadata::Cluster& cluster, const metadata::Topic& topic) {
  using metadata::topic_config_value;
  const bool takes_letters = topic_config_value(topic.configs, metadata::kTakesDeadLetters) == "true";
  if (!metadata::is_queue(topic.configs)) {
    const std::string own_group = kafka::redrive_group(topic.name);
    const bool has_jobs = !topic_config_value(topic.configs, metadata::kDeliveryTopic).empty() ||
                          std::ranges::any_of(cluster.subscriptions_of(topic.id),
                                              [&](const auto& hold) { return hold.first != own_group; });
    return has_jobs && !takes_letters ? LetterKind::kAmongOthers : LetterKind::kAnyRecord;
  }
  if (takes_letters || gets_letters_of_a_queue(cluster, topic.name)) return LetterKind::kInQueue;
  const std::string_view letters = topic_config_value(topic.configs, metadata::kQueueDeadLetters);
  return unexpected(fmt::format("'{}' is a queue of jobs, and {}", topic.name,
                                letters.empty() ? std::string("keeps no dead letters")
                                                : fmt::format("its dead letters are in '{}'", letters)));
}

bool only_keeps_letters(const metadata::Cluster& cluster, std::string_view name) {
  const metadata::Topic* topic = cluster.topic(name);
  return topic != nullptr && !metadata::is_queue(topic->configs) &&
         (metadata::topic_config_value(topic->configs, metadata::kTakesDeadLetters) == "true" ||
          gets_letters_of_a_queue(cluster, name));
}

bool remembers_letters(const metadata::Cluster& cluster, std::string_view group) {
  if (!group.starts_with(kafka::kRedriveGroupPrefix)) return false;
  const metadata::Topic* topic = cluster.topic(group.substr(kafka::kRedriveGroupPrefix.size()));
  return topic != nullptr && !metadata::is_queue(topic->configs);
}

}  // namespace kontiki::broker
