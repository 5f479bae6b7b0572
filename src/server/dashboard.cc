// The Grafana dashboard: three panels in a row, the most urgent first. tests/deploy/monitoring.py runs each query.
#include "server/monitoring.h"

#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <fmt/format.h>

namespace kontiki::server {
namespace {

struct Panel {
  const char* title;
  const char* unit;  // Grafana's name
  const char* legend;
  const char* query;  // {0} selects the cluster, and {1} also gives the range of a rate
};

constexpr const char* kByBroker = "{{instance}}";
constexpr const char* kByTopic = "{{topic}}";
constexpr const char* kByQueue = "{{queue}}";
constexpr const char* kByGroup = "{{group}} in {{topic}}";
constexpr Panel kPanels[] = {
    {"Health: 0 healthy, 1 degraded, 2 unavailable", "none", kByBroker, "kontiki_health{0}"},
    {"Findings", "none", "{{kind}} {{broker}}", "max by (kind, broker) (kontiki_findings{0})"},
    {"Brokers ready", "none", "ready", "sum(kontiki_ready{0})"},
    {"Partitions without a leader", "none", kByBroker, "kontiki_partitions_offline{0}"},
    {"Under-replicated partitions", "none", "partitions", "sum(kontiki_partitions_under_replicated{0})"},
    {"Consumer lag in time", "s", kByGroup,
     "topk(10, max by (group, topic) (kontiki_consumer_lag_seconds{0}))"},
    {"Consumer lag in messages", "short", kByGroup,
     "topk(10, max by (group, topic) (kontiki_consumer_lag_messages{0}))"},
    {"Oldest open transaction", "s", "age", "max(kontiki_oldest_open_transaction_seconds{0})"},
    {"Tries of jobs", "cps", "{{result}}", "sum by (result) (rate(kontiki_queue_tries_total{1}))"},
    {"Failed tries", "cps", kByQueue,
     "topk(10, sum by (queue) (rate(kontiki_queue_tries_total{{job=\"$job\", result=\"failed\"}}[$__rate_interval])))"},
    {"Retrying jobs", "short", kByQueue, "topk(10, sum by (queue) (kontiki_queue_retrying_jobs{0}))"},
    {"Oldest ready job", "s", kByQueue, "topk(10, max by (queue) (kontiki_queue_oldest_ready_seconds{0}))"},
    {"Ready jobs", "short", kByQueue, "topk(10, sum by (queue) (kontiki_queue_ready_jobs{0}))"},
    {"Dead letters", "short", kByQueue, "topk(10, sum by (queue) (kontiki_queue_dead_jobs{0}))"},
    {"Locked jobs", "short", kByQueue, "topk(10, sum by (queue) (kontiki_queue_locked_jobs{0}))"},
    {"Waiting jobs", "short", kByQueue, "topk(10, sum by (queue) (kontiki_queue_waiting_jobs{0}))"},
    {"Paused queues", "none", "paused", "sum(max by (queue) (kontiki_queue_paused{0}))"},
    {"Messages in", "cps", kByTopic,
     "topk(10, sum by (topic) (rate(kontiki_topic_produced_messages_total{1})))"},
    {"Bytes in", "Bps", kByTopic, "topk(10, sum by (topic) (rate(kontiki_topic_produced_bytes_total{1})))"},
    {"Bytes out", "Bps", kByTopic, "topk(10, sum by (topic) (rate(kontiki_topic_fetched_bytes_total{1})))"},
    {"Refused messages", "cps", kByTopic,
     "topk(10, sum by (topic) (rate(kontiki_topic_refused_messages_total{1})))"},
    {"Errors in responses", "cps", "{{error}}", "sum by (error) (rate(kontiki_request_errors_total{1}))"},
    {"Requests", "reqps", "{{api}}", "topk(10, sum by (api) (rate(kontiki_requests_total{1})))"},
    {"Commit time, 99th percentile", "s", kByBroker,
     "histogram_quantile(0.99, rate(kontiki_commit_duration_seconds_bucket{1}))"},
    {"Disk flush time, 99th percentile", "s", kByBroker,
     "histogram_quantile(0.99, rate(kontiki_wal_flush_duration_seconds_bucket{1}))"},
    {"Partitions led", "none", kByBroker, "kontiki_partitions_led{0}"},
    {"Topic size, all replicas", "bytes", kByTopic, "topk(10, sum by (topic) (kontiki_topic_size_bytes{0}))"},
    {"Tiered topics on the leaders' disks", "bytes", kByBroker, "kontiki_tier_local_bytes{0}"},
    {"Tiered topics in the bucket", "bytes", "objects", "sum(kontiki_tier_bucket_bytes{0})"},
    {"Oldest message that is not uploaded", "s", kByBroker, "kontiki_tier_upload_lag_seconds{0}"},
    {"Free disk space", "bytes", kByBroker, "kontiki_disk_free_bytes{0}"},
    {"Client connections", "none", kByBroker, "kontiki_connections{0}"},
    {"Throttled connections", "none", kByBroker, "kontiki_connections_throttled{0}"},
    {"Processor cores used", "none", kByBroker, "rate(process_cpu_seconds_total{1})"},
    {"Memory", "bytes", kByBroker, "process_resident_memory_bytes{0}"},
    {"File descriptors used", "percentunit", kByBroker, "process_open_fds{0} / process_max_fds{0}"},
};

}  // namespace

std::string grafana_dashboard() {
  using boost::json::array, boost::json::object;
  constexpr std::size_t kColumns = 3, kWidth = 8, kHeight = 7;
  const object source{{"type", "prometheus"}, {"uid", "${datasource}"}};
  array panels;
  for (const Panel& panel : kPanels) {
    const std::size_t i = panels.size();
    const std::string query =
        fmt::format(fmt::runtime(panel.query), R"({job="$job"})", R"({job="$job"}[$__rate_interval])");
    array targets;
    targets.emplace_back(object{{"refId", "A"}, {"expr", query}, {"legendFormat", panel.legend}});
    panels.emplace_back(object{
        {"id", i + 1},
        {"type", "timeseries"},
        {"title", panel.title},
        {"datasource", source},
        {"gridPos",
         object{{"x", i % kColumns * kWidth}, {"y", i / kColumns * kHeight}, {"w", kWidth}, {"h", kHeight}}},
        {"fieldConfig",
         object{{"defaults", object{{"unit", panel.unit}, {"min", 0}}}, {"overrides", array()}}},
        {"targets", targets}});
  }
  object templating;
  templating["list"] = array{
      object{
          {"name", "datasource"}, {"label", "Prometheus"}, {"type", "datasource"}, {"query", "prometheus"}},
      object{{"name", "job"},
             {"label", "Cluster"},
             {"type", "query"},
             {"datasource", source},
             {"query", "label_values(kontiki_build_info, job)"},
             {"refresh", 2}}};
  return boost::json::serialize(object{{"uid", "kontiki"},
                                       {"title", "Kontiki"},
                                       {"schemaVersion", 36},
                                       {"refresh", "30s"},
                                       {"graphTooltip", 1},
                                       {"time", object{{"from", "now-1h"}, {"to", "now"}}},
                                       {"templating", templating},
                                       {"panels", panels}});
}

}  // namespace kontiki::server
