// The REST Proxy's requests about brokers, topics and partitions, of v2 and v3.
#include "gateway/messages/embedded.h"
#include "gateway/messages/handlers.h"
#include "gateway/messages/proxy_routes.h"
#include "kafka_client/jobs/unfinished_work.h"
#include "kafka_client/offsets.h"
#include "kafka_client/settings.h"

#include <fmt/format.h>

#include <algorithm>

namespace kontiki::gateway {
namespace {

json::object v2_partition(const kafka::MetadataResponse::Partition& partition) {
  json::array replicas;
  for (const std::int32_t id : partition.replica_nodes)
    replicas.push_back(json::object{{"broker", id},
                                    {"leader", id == partition.leader_id},
                                    {"in_sync", std::ranges::count(partition.isr_nodes, id) > 0}});
  return {{"partition", partition.partition_index},
          {"leader", partition.leader_id},
          {"replicas", std::move(replicas)}};
}

json::array v2_partitions(const kafka::MetadataResponse::Topic& topic) {
  json::array all;
  for (const auto& partition : topic.partitions) all.push_back(v2_partition(partition));
  return all;
}

Task<Answer> v2_brokers(Call& call) {
  const auto ids = co_await call.client->running_brokers();
  co_return v2_answer(json::object{{"brokers", json::array(ids.begin(), ids.end())}});
}

Task<Answer> v2_topics(Call& call) {
  const auto topics = co_await call.client->all_topics();
  json::array names;
  for (const TopicRef& topic : topics)
    if (!topic->is_internal) names.emplace_back(*topic->name);
  co_return v2_answer(names);
}

Task<Answer> v2_topic(Call& call) {
  const TopicRef topic = co_await call.client->topic(call.arguments[0]);
  const auto settings =
      co_await read_settings(*call.client, call.client->home(), SettingsOf::kTopic, call.arguments[0]);
  json::object configs;
  for (const Setting& setting : settings) configs[setting.name] = setting.value.value_or("");
  co_return v2_answer(
      json::object{{"name", *topic->name}, {"configs", configs}, {"partitions", v2_partitions(*topic)}});
}

Task<Answer> v2_show_partitions(Call& call) {
  const TopicRef topic = co_await call.client->current_topic(call.arguments[0]);
  if (call.arguments.size() == 1) co_return v2_answer(v2_partitions(*topic));
  const std::int64_t number = co_await call.partition_argument(1);
  const TopicPartition one = co_await partition_in(*topic, number);
  co_return v2_answer(v2_partition(topic->partitions[one.partition]));
}

Task<Answer> v2_offsets(Call& call) {
  const TopicRef topic = co_await call.client->current_topic(call.arguments[0]);
  const std::int64_t number = co_await call.partition_argument(1);
  const TopicPartition one = co_await partition_in(*topic, number);
  const std::vector<TopicPartition> partitions{one};
  auto starts = co_await offsets_at(*call.client, partitions, kBeginning);
  auto ends = co_await offsets_at(*call.client, partitions, kEnd);
  co_return v2_answer(json::object{{"beginning_offset", starts[one]}, {"end_offset", ends[one]}});
}

// ---- v3 -------------------------------------------------------------------------------------------------

json::object v3_list(const Call& call, std::string_view kind, json::array data) {
  return {{"kind", kind},
          {"metadata", json::object{{"self", call.base_url() + call.request.path}, {"next", nullptr}}},
          {"data", std::move(data)}};
}

Task<Answer> v3_clusters(Call& call) {
  const std::string id = co_await call.client->cluster_id();
  const std::string self = fmt::format("{}/v3/clusters/{}", call.base_url(), id);
  json::object cluster{{"kind", "KafkaCluster"},
                       {"metadata", json::object{{"self", self}, {"resource_name", "crn:///kafka=" + id}}},
                       {"cluster_id", id},
                       {"topics", json::object{{"related", self + "/topics"}}}};
  if (call.arguments.empty()) co_return Answer(v3_list(call, "KafkaClusterList", json::array(1, cluster)));
  co_return Answer(cluster);
}

json::object v3_topic(const Call& call, const std::string& name, std::int64_t partitions,
                      std::int64_t replicas, bool is_internal) {
  const std::string& id = call.arguments[0];
  return {{"kind", "KafkaTopic"},
          {"metadata", json::object{{"self", fmt::format("{}/v3/clusters/{}/topics/{}", call.base_url(),
                                                         url_encoded(id), name)},
                                    {"resource_name", fmt::format("crn:///kafka={}/topic={}", id, name)}}},
          {"cluster_id", id},
          {"topic_name", name},
          {"is_internal", is_internal},
          {"replication_factor", replicas},
          {"partitions_count", partitions}};
}

json::object v3_topic(const Call& call, const kafka::MetadataResponse::Topic& topic) {
  return v3_topic(call, *topic.name, std::ssize(topic.partitions),
                  topic.partitions.empty() ? 0 : std::ssize(topic.partitions.front().replica_nodes),
                  topic.is_internal);
}

Task<Answer> v3_topics(Call& call) {
  const auto topics = co_await call.client->all_topics();
  json::array data;
  for (const TopicRef& topic : topics)
    if (!topic->is_internal) data.push_back(v3_topic(call, *topic));
  co_return Answer(v3_list(call, "KafkaTopicList", std::move(data)));
}

Task<Answer> v3_show_topic(Call& call) {
  const TopicRef topic = co_await call.client->topic(call.arguments[1]);
  co_return Answer(v3_topic(call, *topic));
}

Task<Answer> v3_create_topic(Call& call) {
  const json::value body = co_await call.json_body(kAnyNames);
  std::string error;
  const JsonFields fields = fields_named(call, body, kV3TopicNames, error);
  NewTopic topic;
  topic.name = call.change = fields.text("topic_name");
  if (fields.has("partitions_count"))
    topic.partitions = static_cast<std::int32_t>(fields.number("partitions_count", -1, INT32_MAX));
  if (fields.has("replication_factor"))
    topic.replication_factor = static_cast<std::int16_t>(fields.number("replication_factor", -1, INT16_MAX));
  if (fields.has("replicas_assignments") && !fields.array("replicas_assignments").empty())
    fields.reject("replicas_assignments", "left out; `kontiki topic reassign` places replicas");
  if (fields.has("configs"))
    for (const json::value& one : fields.array("configs")) {
      const JsonFields config = fields_named(call, one, kV3NameAndValueNames, error);
      if (config.has("value")) topic.settings[std::string(config.text("name"))] = config.text("value");
    }
  topic.only_checks = call.is_dry_run = fields.flag("validate_only");
  co_await check_body(error);
  const NewTopic made = co_await create_topic(*call.client, topic);
  co_return Answer(v3_topic(call, made.name, made.partitions, made.replication_factor, false),
                   topic.only_checks ? http::Status::kOk : http::Status::kCreated);
}

Task<Answer> v3_delete_topic(Call& call) {
  const bool is_forced = co_await call.flag("force");
  if (!is_forced) co_await kafka_client::refuse_loss_by_deletion(*call.client, call.arguments[1]);
  co_await delete_topic(*call.client, call.arguments[1]);
  co_return Answer::no_content();
}

}  // namespace

void add_proxy_topic_routes(Routes& routes) {
  add_proxy_route(routes, {"GET", "/brokers", Effect::kReads, kAnyNames, v2_brokers});
  add_proxy_route(routes, {"GET", "/topics", Effect::kReads, kAnyNames, v2_topics});
  add_proxy_route(routes, {"GET", "/topics/{}", Effect::kReads, kAnyNames, v2_topic});
  add_proxy_route(routes, {"GET", "/topics/{}/partitions", Effect::kReads, kAnyNames, v2_show_partitions});
  add_proxy_route(routes, {"GET", "/topics/{}/partitions/{}", Effect::kReads, kAnyNames, v2_show_partitions});
  add_proxy_route(routes, {"GET", "/topics/{}/partitions/{}/offsets", Effect::kReads, kAnyNames, v2_offsets});
  add_proxy_route(routes, {"GET", "/v3/clusters", Effect::kReads, kAnyNames, v3_clusters});
  add_proxy_route(routes, {"GET", "/v3/clusters/{}", Effect::kReads, kAnyNames, v3_clusters});
  add_proxy_route(routes, {"GET", "/v3/clusters/{}/topics", Effect::kReads, kAnyNames, v3_topics});
  add_proxy_route(routes, {"POST", "/v3/clusters/{}/topics", Effect::kChanges, kAnyNames, v3_create_topic},
                  kV3TopicParameters);
  add_proxy_route(routes, {"GET", "/v3/clusters/{}/topics/{}", Effect::kReads, kAnyNames, v3_show_topic});
  add_proxy_route(routes,
                  {"DELETE", "/v3/clusters/{}/topics/{}", Effect::kChanges, kAnyNames, v3_delete_topic});
}

}  // namespace kontiki::gateway
