// Survey: the state of a cluster for `kontiki cluster health`, `drain` and `restart`. It is the view of the brokers that reach
// most others, so a broker that is cut off changes nothing in it.
#pragma once

#include "commands/terminal/shared.h"
#include "kafka/messages/describe_cluster.h"
#include "metadata/levels.h"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace kontiki::commands {

using HealthFinding = kafka::DescribeClusterResponse::Finding;

struct Survey {
  ClusterInfo cluster;          // a replica is in sync only if each of those brokers says so
  std::set<std::int32_t> down;  // for them, or for this command
  PartitionInfo metadata;       // the voters of the metadata as replicas
  std::set<TopicPartition> moving;
  std::optional<std::uint32_t> level = {};  // the feature level; none: no broker names it, as in Kafka
  std::vector<metadata::LevelHolder> level_holders = {};
  std::int32_t witness = -1;                          // one of those brokers
  std::vector<HealthFinding> own_findings = {};       // that brokers report of themselves
  std::map<std::int32_t, std::string> silences = {};  // why a broker has not answered this command
  // The witness's judgement of the cluster. None before ask_verdict(), and from Kafka.
  std::optional<std::vector<HealthFinding>> verdict = {};
};
Outcome<Survey> survey_cluster(Session& session);
// The metadata's log, with its voters as replicas. It has none while it has no leader.
Outcome<PartitionInfo> ask_metadata_log(Session& session, std::int32_t broker);
Outcome<void> ask_verdict(Session& session, Survey& survey);
// Lets `broker` and the other running brokers make new connections to each other. Returns those that fail.
Outcome<std::vector<HealthFinding>> ask_redial(Session& session, const Survey& survey, std::int32_t broker);

}  // namespace kontiki::commands
