// The cluster as a whole: its brokers, its problems, its last hour, and partitions that move.
#include "gateway/admin/handlers.h"
#include "gateway/admin/history.h"
#include "gateway/admin/survey.h"
#include "kafka/messages/list_partition_reassignments.h"
#include "kafka_client/offsets.h"

#include <algorithm>
#include <cctype>

namespace kontiki::gateway {
namespace {

// One for each broker of the survey. Empty for a broker that does not tell.
Task<std::vector<json::object>> reports_of(History& history, const ClusterSurvey& survey,
                                           std::int64_t since_ms) {
  std::vector<Task<std::optional<json::object>>> asked;
  for (const auto& broker : survey.brokers)
    asked.push_back(history.ask(broker.id, json::object{{"since_ms", since_ms}}));
  std::vector<json::object> reports;
  for (const auto& one : asked) {
    auto report = co_await one;
    reports.push_back(std::move(report).value_or(json::object()));
  }
  co_return reports;
}

bool has_finding(const ShownFindings& findings, FindingKind kind, std::int32_t broker) {
  return std::ranges::any_of(
      findings, [&](const auto& one) { return one.kind == name_of(kind) && one.broker_id == broker; });
}

std::string finding_sentence(const std::string& clause) {
  std::string what = clause + ".";
  what.front() = static_cast<char>(std::toupper(static_cast<unsigned char>(what.front())));
  return what;
}

json::array problems_of(const ShownFindings& findings) {
  json::array problems;
  for (const auto& one : findings) {
    if (one.severity == name_of(Severity::kNote)) continue;
    problems.push_back(json::object{{"level", one.severity},
                                    {"what", finding_sentence(one.what)},
                                    {"advice", one.advice},
                                    {"kind", one.kind},
                                    {"broker", number_json(one.broker_id)},
                                    {"topic", one.topic.empty() ? json::value() : json::value(one.topic)},
                                    {"partition", number_json(one.partition)}});
  }
  return problems;
}

json::value newest_backup_of(const ShownFindings& findings) {
  for (const auto& one : findings)
    if (one.kind == name_of(FindingKind::kNewestBackup))
      return json::value(finding_sentence(one.what) + " " + one.advice);
  return nullptr;
}

Task<Answer> show_cluster(Call& call, History& history) {
  const ClusterSurvey survey = co_await survey_cluster(call);
  auto reports = co_await reports_of(history, survey, INT64_MAX);
  const ShownFindings findings = co_await survey_health(call);
  const bool sees_majority = !has_finding(findings, FindingKind::kNoMajority, call.client->home());
  json::array brokers;
  for (std::size_t i = 0; i < survey.brokers.size(); ++i) {
    const auto& one = survey.brokers[i];
    const bool is_gone = one.is_gone && !one.is_up;
    // A broker that only this one cannot hear is up.
    const bool is_up =
        one.is_up || (sees_majority && !is_gone && !has_finding(findings, FindingKind::kBrokerDown, one.id));
    json::object shown{{"id", one.id},
                       {"address", one.address},
                       {"external_address", nullptr},
                       {"rack", nullptr},
                       {"is_up", is_up},
                       {"is_gone", is_gone},
                       {"leads", one.leads},
                       {"replicas", one.replicas},
                       {"behind", one.behind},
                       {"version", reports[i]["version"]}};
    if (one.external_address) shown["external_address"] = *one.external_address;
    if (!one.rack.empty()) shown["rack"] = one.rack;
    for (const char* name : {"disk_total_bytes", "disk_free_bytes"})
      shown[name] = survey.may_describe ? reports[i][name] : nullptr;
    brokers.push_back(std::move(shown));
  }
  const Options& options = call.services.options;
  co_return Answer(json::object{
      {"id", survey.id},
      {"controller", number_json(survey.controller)},
      {"topics", survey.topics},
      {"partitions", survey.partitions},
      {"internal_topics", survey.internal_topics},
      {"internal_partitions", survey.internal_partitions},
      {"problems", problems_of(findings)},
      {"newest_backup", newest_backup_of(findings)},
      {"brokers", std::move(brokers)},
      {"clients", json::object{{"tls", options.clients_have_tls}, {"login", options.clients_log_in}}}});
}

Task<Answer> show_history(Call& call, History& history) {
  const std::int64_t since_ms = co_await call.number("since_ms", 0, 0, INT64_MAX);
  const ClusterSurvey survey = co_await survey_cluster(call);
  if (!survey.may_describe)
    co_await call.client->check_needing(kafka::ErrorCode::kClusterAuthorizationFailed,
                                        "show the load of the brokers",
                                        kafka_client::Need(kafka_client::AclOperation::kDescribe));
  auto reports = co_await reports_of(history, survey, since_ms);
  json::array brokers;
  for (std::size_t i = 0; i < reports.size(); ++i)
    brokers.push_back(
        json::object{{"id", survey.brokers[i].id}, {"samples", std::move(reports[i]["samples"])}});
  co_return Answer(
      json::object{{"interval_ms", History::kSampleUs / kMillisecondUs}, {"brokers", std::move(brokers)}});
}

Task<Answer> show_reassignments(Call& call) {
  Page page = co_await Page::of(call);
  const kafka::ListPartitionReassignmentsRequest request;
  const auto response = co_await call.client->call(call.client->home(), request);
  co_await check(response.error_code, "list the reassignments", response.error_message);
  std::map<TopicPartition, const kafka::ListPartitionReassignmentsResponse::Partition*> moves;
  std::map<std::int32_t, std::vector<TopicPartition>> held;
  for (const auto& topic : response.topics)
    for (const auto& one : topic.partitions) {
      if (!page.matches(topic.name) || !page.takes_next()) continue;
      moves[{topic.name, one.partition_index}] = &one;
      for (const std::int32_t node : one.replicas) held[node].push_back({topic.name, one.partition_index});
    }
  std::map<std::int32_t, Offsets> sizes;
  for (const auto& one : held) {
    Offsets known = co_await sizes_on(*call.client, one.first, one.second);
    sizes[one.first] = std::move(known);
  }
  json::array all;
  for (const auto& [partition, move] : moves) {
    std::int64_t size = -1;
    for (const std::int32_t node : move->replicas) size = std::max(size, offset_in(sizes[node], partition));
    std::int64_t copied = size;  // by the slowest new replica
    for (const std::int32_t node : move->adding_replicas)
      copied = std::min(copied, offset_in(sizes[node], partition));
    all.push_back(json::object{{"topic", partition.topic},
                               {"partition", partition.partition},
                               {"replicas", ids_json(move->replicas)},
                               {"adding", ids_json(move->adding_replicas)},
                               {"removing", ids_json(move->removing_replicas)},
                               {"size_bytes", number_json(size)},
                               {"copied_bytes", number_json(copied)}});
  }
  co_return Answer(json::object{{"total", page.total}, {"reassignments", std::move(all)}});
}

}  // namespace

void add_cluster_routes(Routes& routes, History& history) {
  routes.add({"GET", "/api/cluster", Effect::kReads, "",
              [&history](Call& call) { return show_cluster(call, history); }});
  routes.add({"GET", "/api/history", Effect::kReads, "since_ms",
              [&history](Call& call) { return show_history(call, history); }});
  routes.add({"GET", "/api/reassignments", Effect::kReads, Page::kParameters, show_reassignments});
}

}  // namespace kontiki::gateway
