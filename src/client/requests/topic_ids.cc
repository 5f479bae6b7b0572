#include "client/requests/topic_ids.h"

#include "client/connection/raw_call.h"
#include "kafka/messages/metadata.h"

namespace kontiki::client {
namespace {

constexpr std::int16_t kMetadataVersion =
    12;  // of Metadata; ids come with 10, and can be left out of a request from 12 on

}  // namespace

std::vector<std::optional<Uuid>> query_topic_ids(const env::Address& broker,
                                                 const std::vector<std::string>& names) {
  std::vector<std::optional<Uuid>> ids(names.size());
  kafka::MetadataRequest request;
  request.allow_auto_topic_creation = false;
  for (const std::string& name : names) request.topics->push_back({Uuid{}, name});
  const auto response = raw_call(broker, request, kMetadataVersion);
  if (!response) return ids;
  for (std::size_t i = 0; i < names.size(); ++i) {
    for (const auto& topic : response->topics) {
      if (topic.name == names[i] && topic.error_code == kafka::ErrorCode::kNone) ids[i] = topic.topic_id;
    }
  }
  return ids;
}

Outcome<TopicIds> read_topic_ids(Routes& routes) {
  const auto version = routes.version_max(kafka::ApiKey::kMetadata);
  if (!version) return unexpected(version.error());
  TopicIds ids;
  if (*version < kMetadataVersion) return ids;
  kafka::MetadataRequest request;
  request.topics.reset();
  const auto asked = routes.at_any_broker("list the topics", [&](const BrokerInfo& broker) -> Answered {
    const auto answer = routes.to(broker).call(request, kMetadataVersion);
    if (!answer) return std::nullopt;
    for (const auto& topic : answer->topics)
      if (topic.name && !topic.topic_id.is_zero()) ids[*topic.name] = topic.topic_id;
    return kafka::ErrorCode::kNone;
  });
  if (!asked) return unexpected(asked.error());
  return ids;
}

}  // namespace kontiki::client
