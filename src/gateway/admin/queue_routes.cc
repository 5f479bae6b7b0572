// Queues from the operator's side: locked records, dead letters, and messages that wait for their time.
#include "gateway/admin/handlers.h"
#include "gateway/messages/search.h"
#include "kafka/dead_letter.h"
#include "kafka/messages/cancel_delayed.h"
#include "kafka/messages/describe_share_records.h"
#include "kafka/messages/list_delayed.h"
#include "kafka/messages/redrive_dead_letters.h"
#include "remote/reader.h"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>

namespace kontiki::gateway {
namespace {

using ShareRecords = kafka::DescribeShareRecordsResponse;

constexpr std::int64_t kLettersUs = 2 * kSecondUs;  // for which one request reads or moves dead letters
constexpr std::size_t kReasonsMax = 50;
constexpr std::size_t kExamplesMax = 3;
constexpr std::size_t kExamplesBytesMax = 4u << 20;  // of all; further letters are only counted
constexpr std::size_t kReasonBytesMax = 4096;
constexpr std::int32_t kLettersAtOnce = 500;

// Repeats the request until the partition's leader answers it without an error.
template <class Request>
Task<ResponseTo<Request>> ask_leader(Client& client, const TopicPartition& partition, const Request& request,
                                     std::string_view action) {
  auto step = [&]() -> Task<ResponseTo<Request>> {
    auto response = co_await client.call_leader(partition, request, Wait(request.timeout_ms));
    const std::optional<std::string> reason = response.error_message;
    co_await check(response.error_code, action, reason);
    co_return response;
  };
  co_return co_await client.insist(step);
}

Task<ShareRecords::Partition> share_records_once(Client& client, const std::string& group,
                                                 const TopicPartition& partition, std::int32_t ranges_max) {
  kafka::DescribeShareRecordsRequest request;
  request.group_id = group;
  request.topics.push_back({partition.topic, {partition.partition}});
  request.ranges_max = ranges_max;
  const std::string action = fmt::format("describe the records of the group '{}'", group);
  auto response = co_await client.call_leader(partition, request);
  co_await check(response.error_code, action);
  const auto* of_topic = co_await only_entry(response.topics);
  const auto& answer = *co_await only_entry(of_topic->partitions);
  co_await check(answer.error_code, action);
  co_return answer;
}

Task<ShareRecords::Partition> share_records(Client& client, const std::string& group,
                                            const TopicPartition& partition, std::int32_t ranges_max) {
  auto step = [&] { return share_records_once(client, group, partition, ranges_max); };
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

// ---- dead letters ---------------------------------------------------------------------------------------

// The offsets of one partition whose letters are neither put back nor dropped.
struct Letters {
  TopicPartition in;
  std::int64_t start = 0;
  std::int64_t end = 0;
};

Task<std::vector<Letters>> letters_of(Call& call) {
  const TopicRef topic = co_await call.client->topic(call.arguments[0]);
  const auto partitions = partitions_of(*topic);
  const std::string group = kafka::redrive_group(call.arguments[0]);
  Offsets starts = co_await offsets_at(*call.client, partitions, kBeginning);
  Offsets ends = co_await offsets_at(*call.client, partitions, kEnd);
  std::vector<Letters> all;
  for (const TopicPartition& one : partitions) {
    if (starts[one] >= ends[one]) continue;
    const auto done = co_await share_records(*call.client, group, one, 0);
    if (done.start_offset < ends[one])
      all.push_back({one, std::max(starts[one], done.start_offset), ends[one]});
  }
  co_return all;
}

class Reasons {
 public:
  void add(const records::RecordView& record) {
    const kafka::DeadLetter letter = kafka::read_dead_letter(record.headers, record.key || record.value);
    Key key{letter.reason.substr(0, kReasonBytesMax), letter.topic.substr(0, kReasonBytesMax)};
    if (all_.size() >= kReasonsMax && !all_.contains(key)) key = {"(further reasons)", ""};
    Reason& reason = all_[key];
    if (++reason.count <= kExamplesMax && examples_bytes_ < kExamplesBytesMax) {
      examples_bytes_ += shown_bytes(record, false);
      reason.examples.push_back(shown_message(record, false));
    }
    ++messages_;
    bytes_ += size_of(record);
  }

  // The most frequent reason comes first.
  json::object take(bool is_complete) {
    std::multimap<std::size_t, json::object, std::greater<>> by_count;
    for (auto& [key, reason] : all_)
      by_count.emplace(reason.count,
                       json::object{{"reason", key.first},
                                    {"topic", key.second.empty() ? json::value() : json::value(key.second)},
                                    {"count", reason.count},
                                    {"examples", std::move(reason.examples)}});
    json::array reasons;
    for (auto& one : by_count) reasons.push_back(std::move(one.second));
    return {{"reasons", std::move(reasons)},
            {"read", json::object{{"messages", messages_}, {"bytes", bytes_}}},
            {"is_complete", is_complete}};
  }

 private:
  using Key = std::pair<std::string, std::string>;  // reason, topic of origin
  struct Reason {
    std::size_t count = 0;
    json::array examples;
  };
  std::map<Key, Reason> all_;
  std::size_t examples_bytes_ = 0;
  std::size_t messages_ = 0;
  std::size_t bytes_ = 0;
};

Task<Answer> show_dead_letters(Call& call) {
  const auto all = co_await letters_of(call);
  co_await call.hold_for_answer(kExamplesBytesMax);
  const std::int64_t deadline_us = call.services.loop.now_us() + kLettersUs;
  Reasons reasons;
  for (const Letters& letters : all)
    for (std::int64_t next = letters.start; next < letters.end;) {
      if (call.services.loop.now_us() > deadline_us) co_return Answer(reasons.take(false));
      const auto fetched = co_await fetch_once(*call.client, letters.in, next);
      for (const records::RecordView& record : fetched.records) reasons.add(record);
      next = fetched.next_offset > next ? fetched.next_offset : letters.end;
    }
  co_return Answer(reasons.take(true));
}

// A request names the end of its letters, so repeating it after a change of leaders takes no others.
Task<std::int64_t> move_letters(Client& client, const Letters& letters, bool drops) {
  kafka::RedriveDeadLettersRequest request;
  request.topic = letters.in.topic;
  request.partition = letters.in.partition;
  request.end_offset = letters.end;
  request.drops = drops;
  std::int64_t count = 0;
  auto step = [&]() -> Task<> {
    const auto response = co_await client.call_leader(letters.in, request, Wait(request.timeout_ms));
    count += response.count;
    if (response.refused_offset >= 0)
      co_await refuse(
          response.error_code == kafka::ErrorCode::kTopicAuthorizationFailed ? Code::kForbidden
                                                                             : Code::kConflict,
          fmt::format(
              "The letter at offset {0} of partition {1} cannot be put back: {2}. The letters before it are "
              "done. `kontiki dlq drop {3} -p {1} -n 1` skips it.",
              response.refused_offset, request.partition, response.error_message, request.topic));
    const std::optional<std::string> reason = response.error_message;
    co_await check(response.error_code, "move dead letters", reason);
  };
  co_await client.insist(step);
  co_return count;
}

// Letters are taken in their order, whatever their reasons.
Task<Answer> finish_dead_letters(Call& call, bool drops) {
  co_await call.json_body("");
  const auto all = co_await letters_of(call);
  const std::string group = kafka::redrive_group(call.arguments[0]);
  const GroupOffsets none;
  co_await set_share_offsets(*call.client, group, none);
  const std::int64_t deadline_us = call.services.loop.now_us() + kLettersUs;
  std::int64_t count = 0;
  for (const Letters& letters : all)
    for (Letters part{letters.in, letters.start, letters.start}; part.end < letters.end;) {
      if (count > 0 && call.services.loop.now_us() > deadline_us)
        co_return Answer(json::object{{"count", count}, {"is_complete", false}});
      part.end = std::min(part.end + kLettersAtOnce, letters.end);
      const std::int64_t moved = co_await move_letters(*call.client, part, drops);
      count += moved;
      call.change = fmt::format("{} letters", count);
    }
  co_return Answer(json::object{{"count", count}, {"is_complete", true}});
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
    const auto response = co_await ask_leader(*call.client, one, request, "list the waiting messages");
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
  const json::value body = co_await call.json_body("id");
  std::string error;
  kafka::CancelDelayedRequest request;
  request.topic = call.arguments[0];
  call.change = JsonFields(body, error).text("id");
  request.id = Slice::copy_of(call.change);
  request.token = static_cast<std::int64_t>(std::hash<std::string>()(random_token()) | 1);
  co_await check_body(error);
  const TopicRef topic = co_await call.client->topic(request.topic);
  const auto partitions = partitions_of(*topic);
  bool was_waiting = false;
  for (const TopicPartition& one : partitions) {
    request.partition = one.partition;
    const auto response = co_await ask_leader(*call.client, one, request, "cancel the message");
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
      co_await check(response.error_code, "count the waiting messages");
      open += response.waiting;
    } else {
      const std::string group = kafka::redrive_group(topic);
      const auto done = co_await share_records_once(client, group, end->first, 0);
      open += std::max<std::int64_t>(end->second - std::max(start, done.start_offset), 0);
    }
  }
  co_return open;
}

void add_queue_admin_routes(Routes& routes) {
  routes.add({"GET", "/api/group/locks", Effect::kReads, "name topic partition", show_locks});
  routes.add({"GET", "/api/topics/{}/dead-letters", Effect::kReads, "", show_dead_letters});
  routes.add({"POST", "/api/topics/{}/dead-letters/redrive", Effect::kChanges, "",
              [](Call& call) { return finish_dead_letters(call, false); }});
  routes.add({"POST", "/api/topics/{}/dead-letters/drop", Effect::kChanges, "",
              [](Call& call) { return finish_dead_letters(call, true); }});
  routes.add({"GET", "/api/topics/{}/waiting", Effect::kReads, "limit", show_waiting});
  routes.add({"POST", "/api/topics/{}/waiting/cancel", Effect::kChanges, "", cancel_waiting});
}

}  // namespace kontiki::gateway
