#include "backup/saving/saved_topics.h"

#include "kafka_client/mirrors/copied_state.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

namespace kontiki::backup {

Outcome<void> update_saved_topics(Session& session, const std::vector<std::string>& chosen,
                                  Manifest& manifest) {
  const auto cluster = session.cluster();
  if (!cluster) return unexpected(cluster.error());
  if (auto checked = check_same_topics(*cluster, manifest); !checked) return checked;
  std::map<std::string, std::size_t> places;
  for (const SavedTopic& topic : manifest.topics) places.emplace(topic.name, places.size());
  for (const TopicInfo& topic : cluster->topics) {
    if (kafka_client::is_internal_at_any_cluster(topic.name) ||
        (!chosen.empty() && std::ranges::count(chosen, topic.name) == 0))
      continue;
    if (topic.partitions.empty())
      return unexpected(
          refused(fmt::format("save topic '{}'", topic.name), kafka::ErrorCode::kLeaderNotAvailable));
    const auto partitions = static_cast<std::int32_t>(topic.partitions.size());
    if (const auto place = places.find(topic.name); place != places.end()) {
      SavedTopic& known = manifest.topics[place->second];
      known.partitions = std::max(known.partitions, partitions);
      continue;
    }
    const auto settings = session.run(
        kafka_client::read_settings(session.client(), kafka_client::SettingsOf::kTopic, topic.name),
        fmt::format("read the settings of topic '{}'", topic.name));
    if (!settings) return unexpected(settings.error());
    manifest.topics.push_back({topic.name,
                               partitions,
                               static_cast<std::int32_t>(topic.replication_factor()),
                               kafka_client::own_values_of(*settings),
                               kafka_client::inherited_values_of(*settings),
                               {},
                               topic.id});
  }
  return {};
}

Outcome<void> check_same_topics(const ClusterInfo& cluster, const Manifest& manifest) {
  TopicIds ids = topic_ids_of(cluster);
  for (const SavedTopic& topic : manifest.topics)
    if (topic.id && ids[topic.name] != *topic.id)
      return failed(ExitCode::kRefused,
                    fmt::format("topic '{}' was deleted during the backup; make a new one in an empty folder",
                                topic.name));
  return {};
}

}  // namespace kontiki::backup
