#include "client/commands/health.h"

#include "kafka/messages/describe_cluster.h"
#include "kafka/messages/describe_quorum.h"
#include "kafka/messages/list_partition_reassignments.h"
#include "kafka/messages/metadata.h"
#include "metadata/names.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <string_view>

namespace kontiki::client {
namespace {

using kafka::ErrorCode;

bool lists(const std::vector<std::int32_t>& ids, std::int32_t id) {
  return std::ranges::count(ids, id) > 0;
}

// A leader notices a follower that is behind before the other brokers learn of it. It fails if the broker does not answer.
tasks::Task<> add_view_of(remote::Client& client, std::int32_t broker, ClusterInfo& cluster) {
  const kafka::MetadataRequest request{std::nullopt};
  const auto asking = client.call(broker, request);
  const auto view = co_await attempt(asking);
  if (!view) {
    // A broker without a majority closes the connection instead, but it still describes the cluster.
    const kafka::DescribeClusterRequest describing;
    co_await client.call(broker, describing);
    co_return;
  }
  for (const auto& seen : view->topics) {
    const auto topic = std::ranges::lower_bound(cluster.topics, seen.name.value_or(""), {}, &TopicInfo::name);
    if (topic == cluster.topics.end() || topic->name != seen.name) continue;
    for (const auto& partition : seen.partitions)
      if (const auto number = static_cast<std::size_t>(partition.partition_index);
          number < topic->partitions.size())
        std::erase_if(topic->partitions[number].in_sync,
                      [&](std::int32_t id) { return !lists(partition.isr_nodes, id); });
  }
}

Outcome<void> add_quorum(Session& session, std::int32_t broker, Survey& survey) {
  const std::string what = "read the state of the metadata";
  const kafka::DescribeQuorumRequest request{{{std::string(metadata::kMetadataTopic), {{0}}}}};
  const auto answer = session.run(session.client().call(broker, request), what);
  if (!answer) return unexpected(answer.error());
  if (answer->error_code != ErrorCode::kNone) return unexpected(refused(what, answer->error_code));
  for (const auto& topic : answer->topics)
    for (const auto& log : topic.partitions) {
      if (log.error_code != ErrorCode::kNone) continue;  // it has no leader
      survey.metadata.leader = log.leader_id;
      for (const auto& voter : log.current_voters) {
        survey.metadata.replicas.push_back(voter.replica_id);
        if (voter.log_end_offset >= log.high_watermark) survey.metadata.in_sync.push_back(voter.replica_id);
      }
    }
  return {};
}

void add_level(const kafka::DescribeClusterResponse& described, Survey& survey) {
  const auto known = [](std::int32_t level) {
    return level < 0 ? std::nullopt : std::optional(static_cast<std::uint32_t>(level));
  };
  survey.level = known(described.feature_level);
  for (const auto& holder : described.level_holders)
    survey.level_holders.push_back({NodeId(holder.broker_id), known(holder.offered_level)});
}

std::size_t running_in_sync(const Survey& survey, const PartitionInfo& partition, std::int32_t without = -1) {
  return std::ranges::count_if(partition.in_sync,
                               [&](std::int32_t id) { return id != without && !survey.down.contains(id); });
}

// Counts the partitions that have one problem, and names the first few.
struct Affected {
  std::size_t count = 0;
  std::vector<std::string> names;

  void add(const std::string& topic, const PartitionInfo& partition) {
    constexpr std::size_t kNamedMax = 3;
    if (++count <= kNamedMax)
      names.push_back(topic.empty() ? "the metadata" : fmt::format("{} [{}]", topic, partition.id));
  }
  void report(Finding& finding, ExitCode code, std::string_view problem) const {
    if (count == 0) return;
    finding.code = code;
    finding.problems.push_back(
        fmt::format("{}: {}{}", problem, fmt::join(names, ", "),
                    count > names.size() ? fmt::format(" and {} more", count - names.size()) : ""));
  }
};

// The metadata comes first, without the name of a topic.
void for_each_log(const Survey& survey,
                  const std::function<void(const std::string&, const PartitionInfo&)>& visit) {
  visit("", survey.metadata);
  for (const TopicInfo& topic : survey.cluster.topics)
    for (const PartitionInfo& partition : topic.partitions) visit(topic.name, partition);
}

Outcome<Survey> survey_from(Session& session, const ClusterInfo& cluster) {
  Survey survey{cluster, {}, {0, -1, {}, {}}, {}};
  for_each_log(survey, [&](const std::string&, const PartitionInfo& partition) {
    survey.down.insert(partition.replicas.begin(), partition.replicas.end());
  });
  remote::Client& client = session.client();
  std::map<std::int32_t, tasks::Task<>> views;
  for (const BrokerInfo& broker : cluster.brokers)
    views[broker.id] = add_view_of(client, broker.id, survey.cluster);
  std::int32_t running = -1;
  for (const auto& [id, view] : views) {
    survey.down.insert(id);
    if (!session.wait(view)) continue;
    survey.down.erase(id);
    running = id;
  }
  if (running < 0) return unexpected(session.failure(remote::unanswered(running).error()));
  if (const auto added = add_quorum(session, running, survey); !added) return unexpected(added.error());
  const auto moves =
      session.run(client.call(running, kafka::ListPartitionReassignmentsRequest{}), "list the reassignments");
  if (!moves) return unexpected(moves.error());
  for (const auto& topic : moves->topics)
    for (const auto& partition : topic.partitions)
      survey.moving.insert({topic.name, partition.partition_index});
  const kafka::DescribeClusterRequest describing{.include_fenced_brokers = true,
                                                 .include_feature_level = true};
  // Only this request shows a stopped broker that has no replicas. Kafka 3 shows none.
  if (const auto registered = session.wait(client.call(running, describing))) {
    for (const auto& broker : registered->brokers)
      if (broker.is_fenced) survey.down.insert(broker.broker_id);
    add_level(*registered, survey);
  }
  // Each broker names the keys that it lacks. During an upgrade only the new brokers name the level.
  for (const auto& [id, view] : views) {
    if (survey.down.contains(id)) continue;
    const auto described = session.wait(client.call(id, describing));
    if (!described) continue;
    if (!survey.level) add_level(*described, survey);
    for (const std::string& issuer : described->keyless_issuers) survey.keyless.emplace(id, issuer);
  }
  return survey;
}

}  // namespace

Outcome<Survey> survey_cluster(Session& session) {
  const auto cluster = session.cluster();
  if (!cluster) return unexpected(cluster.error());
  auto survey = survey_from(session, *cluster);
  if (!survey || running_brokers(*survey) == cluster->brokers.size()) return survey;
  // The wait for a silent broker takes seconds. The others have elected new leaders meanwhile.
  const auto newer = session.cluster();
  return newer && newer->brokers.size() < cluster->brokers.size() ? survey_from(session, *newer) : survey;
}

std::size_t running_brokers(const Survey& survey) {
  return std::ranges::count_if(survey.cluster.brokers,
                               [&](const BrokerInfo& broker) { return !survey.down.contains(broker.id); });
}

Finding judge_health(const Survey& survey) {
  Finding finding{survey.down.empty() ? ExitCode::kOk : ExitCode::kDegraded, {}};
  for (const std::int32_t id : survey.down) finding.problems.push_back(fmt::format("broker {} is down", id));
  for (const auto& [id, issuer] : survey.keyless) {
    finding.code = ExitCode::kDegraded;
    finding.problems.push_back(fmt::format(
        "broker {} has no keys of the identity provider {}, so its tokens cannot log in; see the broker's log",
        id, issuer));
  }
  Affected behind, leaderless;
  for_each_log(survey, [&](const std::string& topic, const PartitionInfo& partition) {
    if (partition.leader < 0 || survey.down.contains(partition.leader))
      leaderless.add(topic, partition);
    else if (running_in_sync(survey, partition) < partition.replicas.size())
      behind.add(topic, partition);
  });
  behind.report(finding, ExitCode::kDegraded, "a replica is behind");
  leaderless.report(finding, ExitCode::kUnavailable, "no leader");
  return finding;
}

Finding judge_drain(const Survey& survey, std::int32_t broker) {
  if (!survey.down.contains(broker) &&
      std::ranges::count(survey.cluster.brokers, broker, &BrokerInfo::id) == 0)
    return {ExitCode::kNotFound, {"the cluster has no such broker; see `kontiki cluster`"}};
  Affected needed, moving, too_few;
  for_each_log(survey, [&](const std::string& topic, const PartitionInfo& partition) {
    // The voters of the metadata are unknown while it has no leader.
    if (partition.replicas.empty()) return needed.add(topic, partition);
    if (!lists(partition.replicas, broker)) return;
    if (survey.moving.contains({topic, partition.id})) return moving.add(topic, partition);
    if (partition.replicas.size() < 3) return too_few.add(topic, partition);
    if (partition.leader < 0 || 2 * running_in_sync(survey, partition, broker) <= partition.replicas.size())
      needed.add(topic, partition);
  });
  Finding finding;
  for (const std::int32_t id : survey.down)
    if (needed.count > 0 && id != broker) finding.problems.push_back(fmt::format("broker {} is down", id));
  needed.report(finding, ExitCode::kDegraded, "no majority is in step without it");
  moving.report(finding, ExitCode::kDegraded, "a reassignment is running");
  too_few.report(finding, ExitCode::kRefused, "fewer than three replicas");
  return finding;
}

Finding judge_return(const Survey& survey, std::int32_t broker) {
  if (survey.down.contains(broker)) return {ExitCode::kDegraded, {"it does not answer"}};
  Affected behind;
  for_each_log(survey, [&](const std::string& topic, const PartitionInfo& partition) {
    if (lists(partition.replicas, broker) && !lists(partition.in_sync, broker)) behind.add(topic, partition);
  });
  Finding finding;
  behind.report(finding, ExitCode::kDegraded, "its replica is behind");
  return finding;
}

}  // namespace kontiki::client
