// Queues from the operator's side: locked records, and messages that wait for their time.
#include "gateway/admin/handlers.h"
#include "kafka/messages/cancel_delayed.h"
#include "kafka/messages/list_delayed.h"
#include "kafka_client/jobs/letters.h"
#include "kafka_client/jobs/share_records.h"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>

namespace kontiki::gateway {
namespace {

using ShareRecords = kafka::DescribeShareRecordsResponse;

Task<ShareRecords::Partition> share_records(Client& client, const std::string& group,
                                            const TopicPartition& partition, std::int32_t ranges_max) {
  const std::vector<TopicPartition> partitions{partition};
  auto step = [&]() -> Task<ShareRecords::Partition> {
    auto found = co_await kafka_client::describe_share_records(client, group, partitions, ranges_max);
    co_await client.check_needing(
        found[partition].error_code, fmt::format("describe the records of the group '{}'", group),
        kafka_client::Need(kafka_client::AclOperation::kDescribe, partition.topic, group));
    co_return std::move(found[partition]);
  };
  co_return co_await client.insist(step);
}

std::string_view state_name(std::int8_t state) {
  if (state == ShareRecords::kLocked) return "locked";
  if (state == ShareRecords::kBackingOff) return "backing off";
  return state == ShareRecords::kDeadLetter ? "dead letter" : "available";
}

Task<Answer> show_locks(Call& call) {
  const std::string group = co_await call.required("name");
  const std::string name = co_await call.required("topic");
  const std::int64_t number = co_await call.number("partition", 0, 0, INT32_MAX);
  const TopicRef topic = co_await call.client->topic(name);
  const TopicPartition partition = co_await partition_in(*topic, number);
  const auto records = co_await share_records(*call.client, group, partition, 500);
  json::array ranges;
  for (const ShareRecords::Range& range : records.ranges)
    ranges.push_back(
        json::object{{"first", range.first_offset},
                     {"last", range.last_offset},
                     {"state", state_name(range.state)},
                     {"member", range.member_id.empty() ? json::value() : json::value(range.member_id)},
                     {"deliveries", range.delivery_count}});
  co_return Answer(json::object{{"ranges", std::move(ranges)}});
}

// ---- waiting messages -----------------------------------------------------------------------------------

Task<Answer> show_waiting(Call& call) {
  const std::int64_t limit = co_await call.number("limit", 100, 0, 500);
  const TopicRef topic = co_await call.client->topic(call.arguments[0]);
  const auto partitions = partitions_of(*topic);
  std::map<std::tuple<std::int64_t, std::int32_t, std::int64_t>, std::optional<Slice>> soonest;
  std::int64_t total = 0;
  for (const TopicPartition& one : partitions) {
    kafka::ListDelayedRequest request;
    request.topic = one.topic;
    request.partition = one.partition;
    request.records_max = static_cast<std::int32_t>(limit);
    const auto response =
        co_await call.client->ask_leader(one, request, "list the waiting messages", Wait(request.timeout_ms));
    total += response.waiting;
    for (const auto& record : response.records)
      soonest[{record.due_ms, one.partition, record.offset}] = record.id;
    while (std::ssize(soonest) > limit) soonest.erase(std::prev(soonest.end()));
  }
  json::array messages;
  for (const auto& [place, id] : soonest)
    messages.push_back(json::object{{"partition", std::get<1>(place)},
                                    {"offset", std::get<2>(place)},
                                    {"due_ms", std::get<0>(place)},
                                    {"id", id ? json::value(id->text()) : json::value()}});
  co_return Answer(json::object{{"total", total}, {"messages", std::move(messages)}});
}

Task<Answer> cancel_waiting(Call& call) {
  const json::value body = co_await call.json_body("id partition offset");
  std::string error;
  kafka::CancelDelayedRequest request;
  request.topic = call.arguments[0];
  const JsonFields fields(body, error);
  const bool has_place = fields.has("partition") || fields.has("offset");
  if (has_place) {
    request.partition = static_cast<std::int32_t>(fields.number("partition", 0, INT32_MAX));
    request.offset = fields.number("offset", 0, INT64_MAX);
  }
  if (fields.has("id") || !has_place) request.id = Slice::copy_of(fields.text("id"));
  call.change = has_place ? fmt::format("partition {}, offset {}", request.partition, request.offset)
                          : std::string(fields.text("id"));
  request.token = static_cast<std::int64_t>(std::hash<std::string>()(random_token()) | 1);
  co_await check_body(error);
  const TopicRef topic = co_await call.client->topic(request.topic);
  auto partitions = partitions_of(*topic);
  if (has_place) {
    const TopicPartition named = co_await partition_in(*topic, request.partition);
    partitions.assign(1, named);
  }
  bool was_waiting = false;
  for (const TopicPartition& one : partitions) {
    request.partition = one.partition;
    const auto response =
        co_await call.client->ask_leader(one, request, "cancel the message", Wait(request.timeout_ms));
    was_waiting = was_waiting || response.cancelled > 0;
  }
  co_return Answer(json::object{{"was_waiting", was_waiting}});
}

}  // namespace

Task<std::int64_t> count_open(Client& client, bool is_delayed, const std::string& topic,
                              const Offsets& starts, const Offsets& ends) {
  std::int64_t open = 0;
  for (auto end = ends.lower_bound({topic, 0}); end != ends.end() && end->first.topic == topic; ++end) {
    const std::int64_t start = offset_in(starts, end->first);
    if (start >= end->second) continue;
    if (is_delayed) {
      const kafka::ListDelayedRequest request{
          .topic = topic, .partition = end->first.partition, .records_max = 0};
      const auto response = co_await client.call_leader(end->first, request, Wait(request.timeout_ms));
      co_await client.check_needing(response.error_code, "count the waiting messages",
                                    kafka_client::Need(kafka_client::AclOperation::kRead, topic));
      open += response.waiting;
    } else {
      open += co_await kafka_client::count_letters(client, end->first, start, end->second);
    }
  }
  co_return open;
}

void add_queue_admin_routes(Routes& routes) {
  routes.add({"GET", "/api/group/locks", Effect::kReads, "name topic partition", show_locks});
  add_letter_routes(routes);
  routes.add({"GET", "/api/topics/{}/waiting", Effect::kReads, "limit", show_waiting});
  routes.add({"POST", "/api/topics/{}/waiting/cancel", Effect::kChanges, "", cancel_waiting});
}

}  // namespace kontiki::gateway
