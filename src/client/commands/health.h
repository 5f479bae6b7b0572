// The health of a cluster, and whether it can do without a broker. Only survey_cluster() sends requests.
#pragma once

#include "client/connection/session.h"
#include "client/terminal/shared.h"
#include "metadata/levels.h"

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace kontiki::client {

struct Survey {
  ClusterInfo cluster;  // a replica is in sync only if every running broker says so
  std::set<std::int32_t> down;
  PartitionInfo metadata;  // the voters of the metadata as replicas
  std::set<TopicPartition> moving;
  std::optional<std::uint32_t> level = {};  // the feature level; none: no broker names it, as in Kafka
  std::vector<metadata::LevelHolder> level_holders = {};
  // The brokers that have no keys of an identity provider, and its issuer.
  std::set<std::pair<std::int32_t, std::string>> keyless = {};
};
Outcome<Survey> survey_cluster(Session& session);
std::size_t running_brokers(const Survey& survey);

struct Finding {
  ExitCode code = ExitCode::kOk;
  std::vector<std::string> problems;
};
// kOk, kDegraded or kUnavailable.
Finding judge_health(const Survey& survey);
// kOk if the metadata and every partition of `broker` keep an in-sync majority without it. kDegraded if waiting may help,
// kRefused if there are too few replicas, kNotFound for an unknown broker.
Finding judge_drain(const Survey& survey, std::int32_t broker);
// kOk if `broker` runs, and its replicas are in sync with their leaders. Else kDegraded.
Finding judge_return(const Survey& survey, std::int32_t broker);

}  // namespace kontiki::client
