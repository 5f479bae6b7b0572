// Writes messages: the REST Proxy's v2 requests, and one message as `kontiki consume --json` writes it.
#include "gateway/messages/delay.h"
#include "gateway/messages/embedded.h"
#include "gateway/messages/first_use.h"
#include "gateway/messages/handlers.h"
#include "gateway/messages/job_to_add.h"
#include "gateway/messages/proxy_routes.h"
#include "gateway/messages/v2_records.h"
#include "kafka/job_headers.h"
#include "kafka_client/produce/producer.h"
#include "kafka_client/settings.h"
#include "records/json_record.h"

#include <fmt/format.h>

#include <array>
#include <charconv>
#include <memory>

namespace kontiki::gateway {
namespace {

Outcome<Embedded> format_of(const Call& call) {
  const std::string type = call.media_type();
  for (const Embedded format : {Embedded::kBinary, Embedded::kJson, Embedded::kText})
    if (type == v2_type(format)) return format;
  return refuse(
      Code::kWrongMediaType,
      fmt::format(
          "The Content-Type must be {}, or the same with binary or text, not '{}'. Formats that need a "
          "schema registry are not supported.",
          v2_type(Embedded::kJson), type));
}

// The header alone is no request: a copy of a job has it, too.
bool names_unique_id(const records::RecordView& message, const std::string& body) {
  if (message.headers.empty() || message.headers.back().first != kafka::kUniqueIdHeader) return false;
  const auto parsed = records::parse_json(body);
  std::string error;
  return parsed && JsonFields(*parsed, error).has("unique_id");
}

void append_report(std::string& text, const Producer::Written& written) {
  constexpr std::ptrdiff_t kNumberBytesMax = 20;
  std::array<char, 128> room;  // the longest report has 105 bytes
  char* end = room.data();
  const auto put = [&](std::string_view words) { end += words.copy(end, words.size()); };
  put(R"({"partition":)");
  end = std::to_chars(end, end + kNumberBytesMax, written.partition).ptr;
  put(R"(,"offset":)");
  end = std::to_chars(end, end + kNumberBytesMax, written.offset).ptr;
  if (written.is_repeat) put(R"(,"is_repeat":true)");
  put(R"(,"error_code":null,"error":null},)");
  text.append(room.data(), static_cast<std::size_t>(end - room.data()));
}

// The REST Proxy answers 200 also if records have failed. A script that looks only at the status would lose them, so
// here the status is that of the first failure.
Answer v2_report(const std::vector<Outcome<Producer::Written>>& outcomes) {
  constexpr int kMayRetry = 50003;
  constexpr std::size_t kUsualBytes = 80;  // of a record's report
  std::string text = R"({"offsets":[)";
  text.reserve((outcomes.size() + 1) * kUsualBytes);
  const Problem* first = nullptr;
  for (const auto& one : outcomes) {
    if (one) {
      append_report(text, *one);
      continue;
    }
    const Code code = one.error().code;
    const int number = code == Code::kUnavailable || code == Code::kTooMany
                           ? kMayRetry
                           : static_cast<int>(code == Code::kForbidden ? code : Code::kKafka);
    text += fmt::format(R"({{"partition":null,"offset":null,"error_code":{},"error":{}}},)", number,
                        json_text(json::string(one.error().message)));
    if (first == nullptr) first = &one.error();
  }
  text.back() = ']';
  text += R"(,"key_schema_id":null,"value_schema_id":null)";
  text += first == nullptr ? "}" : "," + json_text(problem_json(*first)).substr(1);
  Answer answer = Answer::of_text(std::move(text));
  answer.response.content_type = kV2Type;
  if (first == nullptr) return answer;
  answer.response.status = static_cast<http::Status>(first->status());
  answer.say_when_to_retry(*first);
  return answer;
}

Task<Answer> produce_v2(Call& call, std::size_t turn) {
  const Embedded format = co_await format_of(call);
  V2Records records = co_await read_v2_records(call, format, turn);
  auto outcomes = std::move(records.refusals);
  if (outcomes.empty()) outcomes = co_await records.producer.send(*call.client);
  co_return v2_report(outcomes);
}

// Without a token, the result has settings only if a feature needs them.
Task<QueueToWrite> target_of_one(Call& call, const std::string& token, bool has_features,
                                 GrownQueues& grown) {
  const TopicRef topic = co_await call.client->current_topic(call.arguments[0]);
  if (token.empty()) {
    AppliedTopic applied;
    if (has_features) applied = co_await applied_topic(*call.client, call.arguments[0]);
    QueueToWrite plain{{topic, std::move(applied.settings), applied.level}};
    co_return plain;
  }
  QueueToWrite to = co_await queue_to_write(*call.client, call.arguments[0], AddTarget::kAnyTopic);
  const std::vector<std::string> tokens(1, token);
  if (to.must_find_tokens(grown))
    to.stored = co_await grown.find(*call.client, to.topic, to.partitioner_changes, tokens);
  co_return to;
}

Task<Answer> produce_one(Call& call, std::size_t turn, GrownQueues& grown) {
  const std::string token = call.parameter("token").value_or("");
  const std::string body = co_await call.body();
  records::JsonRecord parser;
  const auto message = parser.parse(body);
  if (!message) co_await check_body(message.error());
  std::vector<metadata::QueueFeature> features;
  if (names_unique_id(*message, body)) features.push_back(metadata::QueueFeature::kUniqueIds);
  if (parser.names_batch()) features.push_back(metadata::QueueFeature::kBatches);
  const QueueToWrite to = co_await target_of_one(call, token, !features.empty(), grown);
  const Delay delay = co_await delay_of(call, call.arguments[0]);
  for (const metadata::QueueFeature feature : features) {
    if (!to.settings) co_await refuse(Code::kUnavailable, "The topic is being changed. Try again.");
    if (const auto objection = objection_to_feature(to, feature))
      co_await refuse(Code::kBadRequest, fmt::format("The message is refused, because {}.", *objection));
  }
  Producer producer(*call.client, to.topic, turn);
  std::optional<std::int64_t> partition;
  if (message->partition >= 0) partition = message->partition;
  const std::int64_t time_ms =
      message->timestamp_ms < 0 ? call.services.loop.clock.wall_ms() : message->timestamp_ms;
  NewRecord* record =
      co_await add_by_token(producer, to, token, partition, time_ms, message->key, message->value);
  for (const auto& [name, value] : message->headers) record->add({name, value.transform(as_bytes)});
  delay.add_to(*record);
  if (token.empty())
    for (const metadata::QueueFeature feature : features) ask_for_feature(to, feature, *record);
  else
    add_token(token, to, *record);
  auto outcomes = co_await producer.send(*call.client);
  const Producer::Written written = co_await std::move(outcomes.front());
  call.change = fmt::format("partition {}, offset {}", written.partition, written.offset);
  json::object place{{"partition", written.partition}, {"offset", written.offset}};
  if (written.is_repeat) place["is_repeat"] = true;
  co_return Answer(std::move(place));
}

}  // namespace

void add_produce_routes(Routes& routes) {
  const auto v2 = [turn = std::size_t{0}](Call& call) mutable { return produce_v2(call, turn++); };
  add_proxy_route(routes, {"POST", "/topics/{}", Effect::kMessages, kAnyNames, v2}, kProduceParameters);
  add_proxy_route(routes, {"POST", "/topics/{}/partitions/{}", Effect::kMessages, kAnyNames, v2},
                  kProduceParameters);
  routes.add({"POST", "/api/topics/{}/messages", Effect::kChanges, "delay token",
              [turn = std::size_t{0}, grown = GrownQueues()](Call& call) mutable {
                return produce_one(call, turn++, grown);
              }});
}

}  // namespace kontiki::gateway
