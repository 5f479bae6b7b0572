#include "commands/cluster/cluster_survey.h"

#include "kafka/messages/describe_quorum.h"
#include "kafka/messages/list_partition_reassignments.h"
#include "kafka/messages/metadata.h"
#include "metadata/names.h"
#include "model/finding.h"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>
#include <utility>

namespace kontiki::commands {
namespace {

using kafka::ErrorCode;
using Descriptions =
    std::map<std::int32_t, kafka::DescribeClusterResponse>;  // by the broker that has answered
using FindingScope = kafka::DescribeClusterRequest::Scope;
using AnswerDelays = std::map<std::int32_t, std::int64_t>;  // by broker, in steps of kAnswerDelayStepUs

constexpr std::int64_t kAnswerDelayStepUs = 250 * coro::kMillisecondUs;

// The number of brokers that have such a finding about broker `id`.
std::int64_t finders_of(const Descriptions& all, FindingKind kind, std::int32_t id) {
  return std::ranges::count_if(all, [&](const auto& one) {
    return std::ranges::any_of(one.second.findings, [&](const HealthFinding& finding) {
      return finding.broker_id == id && finding.kind == name_of(kind);
    });
  });
}

bool is_found_slow(const Descriptions& all, std::int32_t id) {
  return finders_of(all, FindingKind::kSickLeader, id) > 0;
}

// A broker without a majority closes the connection of a request for Metadata, but it still describes the cluster. A broker
// that any other one hears is asked, too. The command does not wait for a broker that the others find slow.
Descriptions describe_all(Session& session, Survey& survey, AnswerDelays& delays) {
  const kafka::DescribeClusterRequest request{
      .include_fenced_brokers = true, .include_feature_level = true, .findings = FindingScope::kOwnFindings};
  Descriptions all;
  coro::Signal ended(session.loop());
  std::map<std::int32_t, std::int64_t> asked_us;
  std::map<std::int32_t, coro::Task<kafka::DescribeClusterResponse>> asking;
  const auto ask = [&](std::int32_t id) {
    asked_us[id] = session.loop().now_us();
    asking[id] = session.client().call(id, request);
    asking[id].when_done([&ended] { ended.notify(); });
  };
  for (const BrokerInfo& broker : survey.cluster.brokers) ask(broker.id);
  while (!std::ranges::all_of(asking, [&](const auto& one) { return is_found_slow(all, one.first); })) {
    const auto next = std::ranges::find_if(asking, [](const auto& one) { return one.second.is_done(); });
    if (next == asking.end()) {
      static_cast<void>(session.wait(ended.wait()));
      continue;
    }
    const std::int32_t id = next->first;
    auto answer = next->second.outcome();
    asking.erase(next);
    if (!answer && kafka_client::is_unanswered(answer.error())) {
      survey.down.insert(id);
      survey.silences[id] = session.dialer().trouble_with(id).value_or(Trouble{.text = "Timed out"}).text;
      continue;
    }
    all[id] = std::move(answer).value_or(kafka::DescribeClusterResponse());  // an old Kafka lacks the request
    delays[id] = (session.loop().now_us() - asked_us[id]) / kAnswerDelayStepUs;
    for (const auto& broker : all[id].brokers) {
      if (broker.is_fenced || asked_us.contains(broker.broker_id)) continue;
      session.dialer().learn(broker.broker_id, {broker.host, static_cast<std::uint16_t>(broker.port)});
      ask(broker.broker_id);
    }
  }
  return all;
}

// A slow link does not count, and a slow broker comes last.
std::int64_t reach_of(const Descriptions& all, std::int32_t id) {
  if (is_found_slow(all, id)) return -1;
  const kafka::DescribeClusterResponse& described = all.at(id);
  if (described.reached_brokers >= 0)
    return described.reached_brokers - finders_of(all, FindingKind::kSlowLink, id);
  return std::ranges::count(described.brokers, false, &kafka::DescribeClusterResponse::Broker::is_fenced);
}

ClusterInfo sorted_info_of(const kafka::MetadataResponse& view) {
  ClusterInfo info = info_of(view);
  std::ranges::sort(info.brokers, {}, &BrokerInfo::id);
  std::ranges::sort(info.topics, {}, &TopicInfo::name);
  for (TopicInfo& topic : info.topics) std::ranges::sort(topic.partitions, {}, &PartitionInfo::id);
  return info;
}

// A leader notices a follower that is behind before the other brokers learn of it.
void narrow_in_sync(const kafka::MetadataResponse& view, ClusterInfo& cluster) {
  for (const auto& seen : view.topics) {
    const auto topic = std::ranges::lower_bound(cluster.topics, seen.name.value_or(""), {}, &TopicInfo::name);
    if (topic == cluster.topics.end() || topic->name != seen.name) continue;
    for (const auto& partition : seen.partitions)
      if (const auto number = static_cast<std::size_t>(partition.partition_index);
          number < topic->partitions.size())
        std::erase_if(topic->partitions[number].in_sync,
                      [&](std::int32_t id) { return std::ranges::count(partition.isr_nodes, id) == 0; });
  }
}

// They are asked after the wait for silent brokers, which takes seconds. The others have elected new leaders meanwhile.
void add_views(Session& session, const Descriptions& all, Survey& survey) {
  const kafka::MetadataRequest request{std::nullopt};
  std::map<std::int32_t, coro::Task<kafka::MetadataResponse>> views;
  for (const auto& [id, described] : all)
    if (reach_of(all, id) == reach_of(all, survey.witness)) views[id] = session.client().call(id, request);
  if (const auto view = session.wait(views.extract(survey.witness).mapped()))
    survey.cluster = sorted_info_of(*view);
  for (const auto& [id, task] : views)
    if (const auto view = session.wait(task)) narrow_in_sync(*view, survey.cluster);
}

void add_down(const Descriptions& all, Survey& survey) {
  const auto add_if_silent = [&](std::int32_t id) {
    if (!all.contains(id) && !is_found_slow(all, id)) survey.down.insert(id);
  };
  for (const BrokerInfo& broker : survey.cluster.brokers) add_if_silent(broker.id);
  for (const TopicInfo& topic : survey.cluster.topics)
    for (const PartitionInfo& partition : topic.partitions)
      std::ranges::for_each(partition.replicas, add_if_silent);
  // Only this answer shows a stopped broker that has no replicas. Kafka 3 shows none.
  for (const auto& broker : all.at(survey.witness).brokers)
    if (broker.is_fenced) survey.down.insert(broker.broker_id);
}

void add_level(const kafka::DescribeClusterResponse& described, Survey& survey) {
  const auto known = [](std::int32_t level) {
    return level < 0 ? std::nullopt : std::optional(static_cast<std::uint32_t>(level));
  };
  survey.level = known(described.feature_level);
  for (const auto& holder : described.level_holders)
    survey.level_holders.push_back({NodeId(holder.broker_id), known(holder.offered_level)});
}

void add_own_findings(std::int32_t id, const kafka::DescribeClusterResponse& described, Survey& survey) {
  for (const HealthFinding& finding : described.findings)
    if (finding.broker_id == id) survey.own_findings.push_back(finding);
  if (described.reached_brokers >= 0) return;
  // A user who may not describe the cluster gets no other finding.
  for (const std::string& issuer : described.keyless_issuers)
    survey.own_findings.push_back(
        {std::string(name_of(FindingKind::kNoProviderKeys)), std::string(name_of(Severity::kDegraded)), id,
         "", -1, fmt::format("broker {} has no keys of the identity provider {}", id, issuer),
         "That broker's log says why."});
}

// Balancing would hold up a restart for as long as it finds moves. Its move swaps one replica once the new one is in
// step, so the partition counts with its old replicas until then, and with the new ones afterwards.
void add_move(const std::string& name, const kafka::ListPartitionReassignmentsResponse::Partition& move,
              Survey& survey) {
  const auto topic = std::ranges::lower_bound(survey.cluster.topics, name, {}, &TopicInfo::name);
  const auto number = static_cast<std::size_t>(move.partition_index);
  const bool is_known =
      topic != survey.cluster.topics.end() && topic->name == name && number < topic->partitions.size();
  if (!is_known || !move.is_automatic || move.adding_replicas.size() != 1 ||
      move.removing_replicas.size() != 1) {
    survey.moving.insert({name, move.partition_index});
    return;
  }
  PartitionInfo& partition = topic->partitions[number];
  const bool is_swapped = std::ranges::count(partition.in_sync, move.adding_replicas.front()) > 0;
  const std::int32_t surplus = is_swapped ? move.removing_replicas.front() : move.adding_replicas.front();
  partition.replicas = move.replicas;
  std::erase(partition.replicas, surplus);
  std::erase(partition.in_sync, surplus);
}

}  // namespace

Outcome<PartitionInfo> ask_metadata_log(Session& session, std::int32_t broker) {
  const std::string what = "read the state of the metadata";
  const kafka::DescribeQuorumRequest request{{{std::string(metadata::kMetadataTopic), {{0}}}}};
  const auto answer = session.run(session.client().call(broker, request), what);
  if (!answer) return unexpected(answer.error());
  if (answer->error_code != ErrorCode::kNone)
    return unexpected(
        refused(what, answer->error_code,
                denial_of(answer->error_code, kafka_client::Need(kafka_client::AclOperation::kDescribe))));
  PartitionInfo quorum{0, -1, {}, {}};
  for (const auto& topic : answer->topics)
    for (const auto& log : topic.partitions) {
      if (log.error_code != ErrorCode::kNone) continue;  // it has no leader
      quorum.leader = log.leader_id;
      for (const auto& voter : log.current_voters) {
        quorum.replicas.push_back(voter.replica_id);
        if (voter.log_end_offset >= log.high_watermark) quorum.in_sync.push_back(voter.replica_id);
      }
    }
  return quorum;
}

Outcome<Survey> survey_cluster(Session& session) {
  auto cluster = session.cluster();
  if (!cluster) return unexpected(cluster.error());
  Survey survey{std::move(*cluster), {}, {0, -1, {}, {}}, {}};
  AnswerDelays delays;
  const Descriptions all = describe_all(session, survey, delays);
  if (all.empty()) return unexpected(session.failure(kafka_client::unanswered(-1).error()));
  // The brokers need some seconds to find one of them slow. Its late answer shows that at once.
  const auto rank = [&](const auto& one) {
    return std::tuple(reach_of(all, one.first), -delays.at(one.first));
  };
  survey.witness = std::ranges::max_element(all, {}, rank)->first;
  add_views(session, all, survey);
  add_down(all, survey);
  const auto quorum = ask_metadata_log(session, survey.witness);
  if (!quorum) return unexpected(quorum.error());
  survey.metadata = *quorum;
  const kafka::ListPartitionReassignmentsRequest listing;
  const auto moves = session.run(session.client().call(survey.witness, listing), "list the reassignments");
  if (!moves) return unexpected(moves.error());
  for (const auto& topic : moves->topics)
    for (const auto& move : topic.partitions) add_move(topic.name, move, survey);
  add_level(all.at(survey.witness), survey);
  for (const auto& [id, described] : all) add_own_findings(id, described, survey);
  return survey;
}

Outcome<void> ask_verdict(Session& session, Survey& survey) {
  if (!survey.level) return {};
  const kafka::DescribeClusterRequest request{.findings = FindingScope::kAllFindings};
  auto answer = session.run(session.client().call(survey.witness, request), "ask for the cluster's health");
  if (!answer) return unexpected(answer.error());
  if (answer->reached_brokers >= 0) survey.verdict = std::move(answer->findings);
  return {};
}

Outcome<std::vector<HealthFinding>> ask_redial(Session& session, const Survey& survey, std::int32_t broker) {
  std::vector<HealthFinding> failures;
  if (!survey.level || survey.down.contains(broker)) return failures;
  const kafka::DescribeClusterRequest request{.redialled_broker = broker};
  std::vector<coro::Task<kafka::DescribeClusterResponse>> asking;
  for (const BrokerInfo& one : survey.cluster.brokers)
    if (!survey.down.contains(one.id)) asking.push_back(session.client().call(one.id, request));
  for (const auto& task : asking) {
    const auto answer = session.run(task, "try new connections between the brokers");
    if (!answer) return unexpected(answer.error());
    failures.insert(failures.end(), answer->findings.begin(), answer->findings.end());
  }
  return failures;
}

}  // namespace kontiki::commands
