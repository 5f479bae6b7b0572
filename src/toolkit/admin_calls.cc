#include "toolkit/admin_calls.h"

#include "kafka_client/settings.h"

#include <fmt/format.h>

namespace kontiki::toolkit {

Outcome<void> require_share_groups(Session& session) {
  const auto is_offered =
      session.run(session.client().serves(kafka::ApiKey::kShareFetch), "list the features of the cluster");
  if (!is_offered) return unexpected(is_offered.error());
  if (*is_offered) return {};
  return failed(
      ExitCode::kRefused,
      "this cluster does not offer share groups; use Kontiki, or Kafka 4.2 or newer with share.version=1");
}

Outcome<void> create_topic(Session& session, const TopicToCreate& topic) {
  constexpr std::int32_t kPartitionsMax = 100'000, kReplicasMax = 10'000;
  const std::string what = fmt::format("create topic '{}'", topic.name);
  if (topic.partitions > kPartitionsMax || topic.replication_factor > kReplicasMax)
    return failed(ExitCode::kUsage,
                  fmt::format("cannot {}: no topic has more than {} partitions or {} replicas", what,
                              kPartitionsMax, kReplicasMax));
  kafka_client::NewTopic wanted{topic.name, topic.partitions,
                                static_cast<std::int16_t>(topic.replication_factor)};
  for (const auto& [name, value] : topic.configs)
    if (!wanted.settings.emplace(name, value).second)
      return unexpected(refused(what, kafka::ErrorCode::kInvalidRequest, name + " is given more than once"));
  const auto made = session.run(kafka_client::create_topic(session.client(), wanted), what,
                                "`kontiki topic list` shows whether the topic was created");
  if (!made) return unexpected(made.error());
  return {};
}

}  // namespace kontiki::toolkit
