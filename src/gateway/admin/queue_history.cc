// The figures of one queue in the last hour, day or week. Each broker has those of the partitions that it led.
#include "gateway/admin/handlers.h"
#include "gateway/admin/history.h"
#include "gateway/admin/survey.h"
#include "kafka/messages/list_jobs.h"
#include "kafka_client/jobs/queues.h"
#include "kafka_client/partition_requests.h"
#include "sasl/crypto.h"

#include <algorithm>
#include <map>
#include <utility>

namespace kontiki::gateway {
namespace {

json::object try_figures_json(const broker::TryFigures& tries) {
  return {{"succeeded", tries.succeeded},
          {"failed", tries.failed},
          {"run_p50_ms", number_json(tries.runs.percentile_ms(50))},
          {"run_p95_ms", number_json(tries.runs.percentile_ms(95))}};
}

json::object job_figures_json(const broker::JobFigures& figures) {
  json::object shown = try_figures_json(figures.all);
  shown["wait_p50_ms"] = number_json(figures.waits.percentile_ms(50));
  shown["wait_p95_ms"] = number_json(figures.waits.percentile_ms(95));
  return shown;
}

// The sum of the brokers' reports.
class QueueReports {
 public:
  // False if the report lacks a part.
  bool add(const json::value& report) {
    std::string error;
    const JsonFields fields(report, error);
    for (const json::value& one : fields.array("jobs")) {
      const JsonFields sample(one, error);
      auto& sum = samples_[sample.number("time_ms", 0, INT64_MAX)];
      for (const char* name : QueueSample::kCounts) sum[name] += sample.number(name, 0, INT64_MAX >> 16);
      // The sample with which a queue begins has no partitions.
      std::int64_t& all_partitions = sum["all_partitions"];
      if (sample.has("all_partitions")) all_partitions = sample.number("all_partitions", 1, INT32_MAX);
    }
    for (const json::value& one : fields.array("periods")) {
      const JsonFields period(one, error);
      const auto decoded = decode(period.text("figures"));
      if (!decoded) return false;
      periods_[period.number("start_ms", 0, INT64_MAX)].add(decoded->figures);
    }
    const auto total = decode(fields.text("total"));
    if (total) total_.add(total->figures);
    return total && error.empty();
  }

  bool has_names() const { return !total_.names.empty(); }
  json::value total() const {
    return periods_.empty() ? json::value() : json::value(job_figures_json(total_));
  }

  json::array samples(bool shows_dead) const {
    json::array shown;
    for (const auto& [time_ms, sum] : samples_) {
      // A leader of that minute is missing.
      if (sum.at("partitions") != sum.at("all_partitions")) continue;
      shown.push_back(json::object{{"time_ms", time_ms},
                                   {"ready", sum.at("ready")},
                                   {"locked", sum.at("locked")},
                                   {"waiting", sum.at("waiting")},
                                   {"dead", number_json(shows_dead ? sum.at("dead") : -1)},
                                   {"succeeded", sum.at("succeeded")},
                                   {"failed", sum.at("failed")},
                                   {"written", sum.at("written")}});
    }
    return shown;
  }

  json::array periods() const {
    json::array shown;
    for (const auto& [start_ms, figures] : periods_)
      shown.emplace_back(job_figures_json(figures)).get_object()["start_ms"] = start_ms;
    return shown;
  }

  json::array names() {
    total_.keep_busiest_names(broker::JobFigures::kNamesMax);
    json::array shown;
    broker::TryFigures others{total_.all.succeeded, total_.all.failed};
    for (const auto& [name, tries] : total_.names) {
      shown.emplace_back(try_figures_json(tries)).get_object()["name"] = name;
      others.succeeded -= tries.succeeded;
      others.failed -= tries.failed;
    }
    if (others.tries() > 0) shown.emplace_back(try_figures_json(others)).get_object()["name"] = nullptr;
    return shown;
  }

 private:
  static std::optional<QueuePeriod> decode(std::string_view base64) {
    return QueuePeriod::decode(sasl::from_base64(base64).value_or(""));
  }

  std::map<std::int64_t, std::map<std::string, std::int64_t>> samples_;  // by time and count
  std::map<std::int64_t, broker::JobFigures> periods_;                   // by their start
  broker::JobFigures total_;
};

// A name is a part of a job's value, so it needs the right to list jobs.
Task<bool> may_see_job_names(Call& call, const kafka_client::Queue& queue) {
  kafka::ListJobsRequest request;
  request.topic = queue.name;
  request.offset = INT64_MAX;
  const auto asking = kafka_client::ask_partition(*call.client, request, "read the names of jobs");
  const auto answer = co_await attempt(asking);
  co_return answer.has_value();
}

Task<Answer> show_queue_history(Call& call, History& history) {
  const std::string span_name = call.parameter("span").value_or("hour");
  const auto* span = std::ranges::find(kHistorySpans, span_name, &HistorySpan::name);
  if (span == kHistorySpans.end()) co_await refuse(Code::kBadRequest, "The span must be hour, day or week.");
  std::vector<kafka_client::Queue> queues(1);
  queues[0] = co_await kafka_client::find_queue(*call.client, call.arguments[0]);
  // The user gets the past of the counts that the user may see now.
  const auto now =
      co_await kafka_client::count_jobs(*call.client, std::span<const kafka_client::Queue>(queues));
  const ClusterSurvey survey = co_await survey_cluster(call);
  std::vector<Task<std::optional<json::object>>> asked;
  bool is_complete = true;
  for (const auto& broker : survey.brokers) {
    if (broker.is_up && now[0].ready >= 0)
      asked.push_back(history.ask(broker.id, json::object{{"queue", queues[0].name}, {"span", span_name}}));
    else if (!broker.is_gone)
      is_complete = false;
  }
  QueueReports reports;
  for (const auto& one : asked) {
    auto report = co_await one;
    is_complete &= report && reports.add(json::value(std::move(*report)));
  }
  bool shows_names = true;
  if (reports.has_names()) shows_names = co_await may_see_job_names(call, queues[0]);
  const std::int64_t now_ms = call.services.loop.clock.wall_ms();
  json::object shown{{"samples", reports.samples(now[0].dead >= 0)},
                     {"start_ms", span->start_ms(now_ms)},
                     {"end_ms", now_ms},
                     {"period_ms", span->period_ms},
                     {"is_complete", is_complete},
                     {"periods", reports.periods()},
                     {"total", reports.total()},
                     {"names", nullptr}};
  if (shows_names) shown["names"] = reports.names();
  co_return Answer(std::move(shown));
}

}  // namespace

void add_queue_history_route(Routes& routes, History& history) {
  routes.add({"GET", "/api/queues/{}/history", Effect::kReads, "span",
              [&history](Call& call) { return show_queue_history(call, history); }});
}

}  // namespace kontiki::gateway
