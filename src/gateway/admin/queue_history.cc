// The counts of one queue in the last hour. Each broker has those of the partitions that it led.
#include "gateway/admin/handlers.h"
#include "gateway/admin/history.h"
#include "gateway/admin/survey.h"
#include "kafka_client/jobs/queues.h"

#include <array>
#include <map>
#include <utility>

namespace kontiki::gateway {
namespace {

constexpr std::array kSummedCounts{"partitions", "ready",   "locked",    "waiting",
                                   "dead",       "written", "succeeded", "failed"};
using MinuteSums = std::map<std::int64_t, std::map<std::string, std::int64_t>>;  // by time and count

void add_minutes(const json::value& minutes, MinuteSums& sums) {
  if (!minutes.is_array()) return;  // the broker runs an older version
  for (const json::value& minute : minutes.get_array()) {
    std::string unknown;  // a newer broker may tell more
    const JsonFields fields(minute, unknown);
    auto& sum = sums[fields.number("time_ms", 0, INT64_MAX)];
    for (const char* name : kSummedCounts) sum[name] += fields.number(name, 0, INT64_MAX >> 16);
  }
}

Task<Answer> show_queue_history(Call& call, History& history) {
  std::vector<kafka_client::Queue> queues(1);
  queues[0] = co_await kafka_client::find_queue(*call.client, call.arguments[0]);
  // The user gets the past of the counts that the user may see now.
  const auto now =
      co_await kafka_client::count_jobs(*call.client, std::span<const kafka_client::Queue>(queues));
  const ClusterSurvey survey = co_await survey_cluster(call);
  std::vector<Task<std::optional<json::object>>> asked;
  for (const auto& broker : survey.brokers)
    if (broker.is_up && now[0].ready >= 0)
      asked.push_back(history.ask(broker.id, json::object{{"queue", queues[0].name}}));
  MinuteSums sums;
  for (const auto& one : asked) {
    auto report = co_await one;
    if (report) add_minutes((*report)["jobs"], sums);
  }
  json::array samples;
  for (auto& [time_ms, sum] : sums)
    if (sum["partitions"] == queues[0].partitions)  // else a leader of that minute is missing
      samples.push_back(json::object{{"time_ms", time_ms},
                                     {"ready", sum["ready"]},
                                     {"locked", sum["locked"]},
                                     {"waiting", sum["waiting"]},
                                     {"dead", number_json(now[0].dead < 0 ? -1 : sum["dead"])},
                                     {"succeeded", sum["succeeded"]},
                                     {"failed", sum["failed"]},
                                     {"written", sum["written"]}});
  co_return Answer(json::object{{"samples", std::move(samples)}});
}

}  // namespace

void add_queue_history_route(Routes& routes, History& history) {
  routes.add({"GET", "/api/queues/{}/history", Effect::kReads, "",
              [&history](Call& call) { return show_queue_history(call, history); }});
}

}  // namespace kontiki::gateway
