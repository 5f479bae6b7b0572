// The state of the cluster as this broker has it in memory. Requests of Kafka's protocol cannot tell it: a broker that is cut
// off refuses them, and the console must be able to say just that. Access rules apply as in those requests.
#pragma once

#include "broker/cluster/health/group_lags.h"
#include "gateway/calls/call.h"
#include "kafka/messages/describe_cluster.h"
#include "kafka_client/groups.h"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::gateway {

struct ClusterSurvey {
  struct Broker {
    std::int32_t id = 0;
    std::string address;
    std::optional<std::string> external_address;
    std::string rack;
    bool is_up = false;  // it answers this broker
    std::size_t leads = 0;
    std::size_t replicas = 0;
    std::size_t behind = 0;
    bool is_gone = false;
  };
  std::string id;
  std::int32_t controller = -1;
  // The counts cover the topics that the user may describe, as those of `kontiki cluster` do.
  std::size_t topics = 0;
  std::size_t partitions = 0;
  std::size_t internal_topics = 0;  // among them
  std::size_t internal_partitions = 0;
  bool may_describe = false;  // the user may know disks and load
  bool has_rules = false;
  std::vector<Broker> brokers;
};
Task<ClusterSurvey> survey_cluster(Call& call);

// The findings of `kontiki cluster health`.
using ShownFindings = std::vector<kafka::DescribeClusterResponse::Finding>;
Task<ShownFindings> survey_health(Call& call);

enum class TopicKind : std::uint8_t { kAny, kDeadLetters, kWaiting };
struct TopicSurvey {
  struct Topic {
    std::string name;
    std::int32_t partitions = 0;
    std::size_t replication_factor = 0;
    std::size_t behind = 0;
    std::size_t offline = 0;
    std::string delivery_topic;
  };
  std::int64_t total = 0;
  std::vector<Topic> topics;
};
// By name, without the brokers' own topics.
Task<TopicSurvey> survey_topics(Call& call, const Page& page, TopicKind kind);

// The lag of each group in the topics that the user may describe.
Task<std::vector<broker::Readings>> survey_lags(Call& call, const std::vector<Group>& groups);

// The changes of the console that the rules allow this user, by their names in openapi.json.
Task<std::vector<std::string>> survey_rights(Call& call, std::string topic, std::string group);
// Whether the rules allow this user anything at all.
Task<bool> survey_any_right(Call& call);

}  // namespace kontiki::gateway
