// The cluster as a whole: its brokers, its problems, its last hour, and partitions that move.
#include "cli/units.h"
#include "gateway/admin/handlers.h"
#include "gateway/admin/history.h"
#include "gateway/admin/survey.h"
#include "kafka/messages/list_partition_reassignments.h"
#include "remote/offsets.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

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

std::string counted(std::size_t count, std::string_view one, std::string_view many) {
  return fmt::format("{} {}", count, count == 1 ? one : many);
}

json::array problems_of(const ClusterSurvey& survey, std::vector<json::object>& reports, std::int32_t self) {
  std::vector<std::pair<int, json::object>> found;
  const auto add = [&](int rank, const std::string& what, std::string_view advice) {
    constexpr std::array kLevels{"unavailable", "degraded", "warning"};
    found.emplace_back(rank, json::object{{"level", kLevels[rank]}, {"what", what}, {"advice", advice}});
  };
  if (survey.is_cut_off)
    add(0, fmt::format("Broker {} reaches no majority of the brokers.", self),
        "Start the stopped brokers, or repair the network. This page may be out of date until then.");
  else if (survey.controller < 0)
    add(0, "The cluster's metadata has no leader.",
        "Start the brokers that are down: a majority of the voters must run.");
  if (survey.offline > 0)
    add(0,
        fmt::format("{} no leader{}{}.", counted(survey.offline, "partition has", "partitions have"),
                    survey.offline_topics.empty() ? "" : ", in topics such as ",
                    fmt::join(survey.offline_topics, ", ")),
        "A partition needs a majority of its replicas. Start the stopped brokers.");
  for (std::size_t i = 0; i < survey.brokers.size(); ++i) {
    const auto& broker = survey.brokers[i];
    // Copies, since a lookup of a missing name adds it and may move the other values.
    const json::value total = reports[i]["disk_total_bytes"];
    const json::value free = reports[i]["disk_free_bytes"];
    constexpr std::string_view kDiskAdvice = "Delete topics, lower their retention, or enlarge the disk.";
    if (!broker.is_up)
      add(1, fmt::format("Broker {} is down.", broker.id),
          "Start it again, and stop no other broker meanwhile.");
    else if (broker.behind > 0)
      add(1,
          fmt::format("Broker {} has {} behind.", broker.id,
                      counted(broker.behind, "replica that is", "replicas that are")),
          "Replicas catch up by themselves. If the number does not fall, read that broker's log.");
    if (reports[i]["lacks_keys"] == true)
      add(1, fmt::format("Broker {} has no keys of an identity provider.", broker.id),
          "The provider's tokens cannot log in there. That broker's log says why.");
    if (reports[i]["is_disk_full"] == true)
      add(0, fmt::format("The disk of broker {} is full, and takes no messages.", broker.id), kDiskAdvice);
    else if (survey.may_describe && total.is_number() && free.is_number() &&
             free.to_number<double>() < total.to_number<double>() / 10)
      add(2,
          fmt::format("The disk of broker {} has only {} free.", broker.id,
                      cli::size_text(static_cast<std::int64_t>(free.to_number<double>()))),
          kDiskAdvice);
  }
  json::array problems;
  for (int rank = 0; rank < 3; ++rank)
    for (auto& [its_rank, problem] : found)
      if (its_rank == rank) problems.push_back(std::move(problem));
  return problems;
}

Task<Answer> show_cluster(Call& call, History& history) {
  const ClusterSurvey survey = co_await survey_cluster(call);
  auto reports = co_await reports_of(history, survey, INT64_MAX);
  json::array brokers;
  for (std::size_t i = 0; i < survey.brokers.size(); ++i) {
    const auto& one = survey.brokers[i];
    json::object shown{{"id", one.id},
                       {"address", one.address},
                       {"external_address", nullptr},
                       {"rack", nullptr},
                       {"is_up", one.is_up},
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
      {"problems", problems_of(survey, reports, call.client->home())},
      {"brokers", std::move(brokers)},
      {"clients", json::object{{"tls", options.clients_have_tls}, {"login", options.clients_log_in}}}});
}

Task<Answer> show_history(Call& call, History& history) {
  const std::int64_t since_ms = co_await call.number("since_ms", 0, 0, INT64_MAX);
  const ClusterSurvey survey = co_await survey_cluster(call);
  if (!survey.may_describe)
    co_await check(kafka::ErrorCode::kClusterAuthorizationFailed, "show the load of the brokers");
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
