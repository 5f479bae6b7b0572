#include "commands/cluster/health.h"

#include "model/finding.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <functional>
#include <string_view>
#include <utility>

namespace kontiki::commands {
namespace {

bool lists(const std::vector<std::int32_t>& ids, std::int32_t id) {
  return std::ranges::count(ids, id) > 0;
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
  std::string text(std::string_view problem) const {
    return fmt::format("{}: {}{}", problem, fmt::join(names, ", "),
                       count > names.size() ? fmt::format(" and {} more", count - names.size()) : "");
  }
  void report(Finding& finding, ExitCode code, std::string_view problem) const {
    if (count == 0) return;
    finding.code = code;
    finding.problems.push_back(text(problem));
  }
};

// The metadata comes first, without the name of a topic.
void for_each_log(const Survey& survey,
                  const std::function<void(const std::string&, const PartitionInfo&)>& visit) {
  visit("", survey.metadata);
  for (const TopicInfo& topic : survey.cluster.topics)
    for (const PartitionInfo& partition : topic.partitions) visit(topic.name, partition);
}

HealthFinding found_here(FindingKind kind, std::int32_t broker, std::string what, std::string advice = "") {
  return {
      std::string(name_of(kind)), std::string(name_of(severity_of(kind))), broker, "", -1, std::move(what),
      std::move(advice)};
}

bool has_finding_of(const std::vector<HealthFinding>& findings, std::string_view kind, std::int32_t broker) {
  return std::ranges::any_of(findings,
                             [&](const auto& one) { return one.kind == kind && one.broker_id == broker; });
}

// Kafka gives no verdict, so the command makes one from its metadata.
std::vector<HealthFinding> verdict_by_metadata(const Survey& survey) {
  Affected behind, leaderless;
  for_each_log(survey, [&](const std::string& topic, const PartitionInfo& partition) {
    if (partition.leader < 0 || survey.down.contains(partition.leader))
      leaderless.add(topic, partition);
    else if (running_in_sync(survey, partition) < partition.replicas.size())
      behind.add(topic, partition);
  });
  std::vector<HealthFinding> found;
  if (leaderless.count > 0)
    found.push_back(found_here(FindingKind::kNoLeader, -1, leaderless.text("no leader")));
  for (const std::int32_t id : survey.down)
    found.push_back(found_here(FindingKind::kBrokerDown, id, fmt::format("broker {} is down", id)));
  if (behind.count > 0)
    found.push_back(found_here(FindingKind::kReplicaBehind, -1, behind.text("a replica is behind")));
  return found;
}

// The brokers cannot know that clients do not reach one of them. Nor do they know the findings of one that they do not hear.
void add_own_sight(const Survey& survey, std::vector<HealthFinding>& found) {
  const std::vector<HealthFinding> verdict = found;
  const bool has_cut_link = std::ranges::any_of(verdict, [](const HealthFinding& one) {
    return one.kind == name_of(FindingKind::kCutLink) || one.kind == name_of(FindingKind::kNoMajority);
  });
  for (const std::int32_t id : survey.down) {
    if (has_finding_of(verdict, name_of(FindingKind::kBrokerDown), id) ||
        has_finding_of(verdict, name_of(FindingKind::kBrokerGone), id))
      continue;
    const auto why = survey.silences.find(id);
    if (why == survey.silences.end() && has_cut_link) continue;  // only the witness does not hear it
    found.push_back(
        found_here(FindingKind::kBrokerDown, id,
                   fmt::format("broker {} does not answer this command{}", id,
                               why == survey.silences.end() ? "" : " (" + why->second + ")"),
                   "Check that it runs, that clients reach its --advertised address, and its log."));
  }
  for (const HealthFinding& own : survey.own_findings)
    if (!has_finding_of(verdict, own.kind, own.broker_id)) found.push_back(own);
}

}  // namespace

std::size_t running_brokers(const Survey& survey) {
  return std::ranges::count_if(survey.cluster.brokers,
                               [&](const BrokerInfo& broker) { return !survey.down.contains(broker.id); });
}

Finding judge_health(const Survey& survey) {
  Finding finding{ExitCode::kOk, {}, survey.verdict ? *survey.verdict : verdict_by_metadata(survey)};
  add_own_sight(survey, finding.details);
  const auto code_of = [](const HealthFinding& one) {
    if (one.severity == name_of(Severity::kUnavailable)) return ExitCode::kUnavailable;
    return one.severity == name_of(Severity::kDegraded) ? ExitCode::kDegraded : ExitCode::kOk;
  };
  for (const HealthFinding& one : finding.details) {
    finding.code = std::max(finding.code, code_of(one));
    if (code_of(one) != ExitCode::kOk) finding.problems.push_back(one.what);
  }
  return finding;
}

Finding judge_drain(const Survey& survey, std::int32_t broker) {
  if (!survey.down.contains(broker) &&
      std::ranges::count(survey.cluster.brokers, broker, &BrokerInfo::id) == 0)
    return {ExitCode::kNotFound, {"the cluster has no such broker; see `kontiki cluster`"}};
  for (const HealthFinding& own : survey.own_findings)
    if (own.broker_id == broker && own.kind == name_of(FindingKind::kCannotReconnect))
      return {ExitCode::kRefused, {fmt::format("{}. {}", own.what, own.advice)}};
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

}  // namespace kontiki::commands
