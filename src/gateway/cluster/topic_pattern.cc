#include "gateway/cluster/topic_pattern.h"

#include "broker/broker.h"
#include "broker/replicas/topic_directory.h"

#include <optional>
#include <utility>

namespace kontiki::gateway {
namespace {

constexpr std::size_t kExpressionBytesMax = 1000;
// The shard that answers a Metadata request may learn of a new access rule later than shard 0.
constexpr std::int64_t kMatchAgainUs = 10 * kSecondUs;

struct MatchingTopics {
  std::uint64_t version = 0;
  std::optional<std::vector<std::string>> names =
      {};  // none: the expression is not valid, or was not matched
};

Task<MatchingTopics> match_unless(LocalBroker& local, const std::string& expression,
                                  std::optional<std::uint64_t> known_version) {
  return local.ask<MatchingTopics>(
      [expression, known_version](broker::Broker& broker, const Setter<MatchingTopics>& set) {
        const broker::ClusterTopics topics(broker.shard(0).cluster(), broker.shard(0).options());
        MatchingTopics found{topics.version()};
        if (known_version != found.version && expression.size() <= kExpressionBytesMax)
          found.names = topics.matching(expression);
        set(std::move(found));
      });
}

}  // namespace

Task<std::vector<std::string>> TopicPattern::topics(Client& client, std::string expression) {
  const std::int64_t now_us = client.loop().now_us();
  std::optional<std::uint64_t> known_version;
  if (expression == expression_ && now_us - matched_us_ < kMatchAgainUs) known_version = version_;
  const MatchingTopics found = co_await match_unless(client.local_broker(), expression, known_version);
  if (known_version == found.version) co_return topics_;
  if (!found.names) co_await check(kafka::ErrorCode::kInvalidRegularExpression, "use the \"topic_pattern\"");
  kafka::MetadataRequest request;
  request.allow_auto_topic_creation = false;
  for (const std::string& name : *found.names) request.topics->emplace_back().name = name;
  const auto response = co_await client.call(client.home(), request);
  topics_.clear();
  for (const auto& topic : response.topics)
    if (topic.error_code != kafka::ErrorCode::kTopicAuthorizationFailed) topics_.push_back(*topic.name);
  expression_ = std::move(expression);
  version_ = found.version;
  matched_us_ = now_us;
  co_return topics_;
}

}  // namespace kontiki::gateway
