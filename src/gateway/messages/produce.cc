// Writes messages: the REST Proxy's v2 requests, and one message as `kontiki consume --json` writes it.
#include "gateway/calls/json_spans.h"
#include "gateway/messages/delay.h"
#include "gateway/messages/embedded.h"
#include "gateway/messages/handlers.h"
#include "gateway/messages/proxy_routes.h"
#include "gateway/messages/screening.h"
#include "kafka/job_headers.h"
#include "records/json_record.h"
#include "remote/producer.h"
#include "remote/settings.h"
#include "sasl/crypto.h"

#include <boost/json/monotonic_resource.hpp>
#include <fmt/format.h>

#include <array>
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

// Fails if the topic would store a repeat.
Outcome<> check_is_unique(const std::optional<metadata::TopicSettings>& settings) {
  if (!settings) return refuse(Code::kUnavailable, "This broker does not know the topic yet. Try again.");
  if (settings->queue.rules && settings->queue.rules->unique_ms > 0) return {};
  return refuse(
      Code::kBadRequest,
      "unique_id needs a queue with unique_ms, and this topic would store a repeat. `kontiki queue alter --unique-for` sets it.");
}

// The header alone is no request: a copy of a job has it, too.
bool names_unique_id(const records::RecordView& message, const std::string& body) {
  if (message.headers.empty() || message.headers.back().first != kafka::kUniqueIdHeader) return false;
  const auto parsed = records::parse_json(body);
  std::string error;
  return parsed && JsonFields(*parsed, error).has("unique_id");
}

// Many clients send a whole request again after any status but 200. So a record that the topic can never take keeps the
// others from being written.
class Screening {
 public:
  Screening(std::optional<metadata::TopicSettings> settings, std::int64_t now_ms)
      : settings_(std::move(settings)), now_ms_(now_ms) {}

  void add(const NewRecord& record, bool has_key) {
    const std::size_t place = count_++;
    if (!settings_) return;
    const auto too_large = objection_to_size(*settings_, record);
    const auto objection =
        too_large ? too_large : objection_to_fields(*settings_, has_key, record.timestamp_ms(), now_ms_);
    if (objection)
      refused_.try_emplace(
          place, too_large ? Code::kTooLarge : Code::kBadRequest,
          fmt::format("Record {} {}. No record of the request is written.", place, *objection));
  }

  const std::optional<metadata::TopicSettings>& settings() const { return settings_; }

  // One for each record; none if all may be sent.
  std::vector<Outcome<Outbox::Written>> refusals() const {
    if (refused_.empty()) return {};
    std::vector<Outcome<Outbox::Written>> all(count_, unexpected(refused_.begin()->second));
    for (const auto& [place, problem] : refused_) all[place] = unexpected(problem);
    return all;
  }

 private:
  const std::optional<metadata::TopicSettings> settings_;
  const std::int64_t now_ms_;
  std::size_t count_ = 0;
  std::map<std::size_t, Problem> refused_;
};

// The parts of a v2 request that all its records share.
struct V2Request {
  Embedded format = Embedded::kBinary;
  std::optional<std::int64_t> partition = {};
  Delay delay = {};
  std::int64_t now_ms = 0;
};

struct V2Record {
  std::optional<std::string> key = {};
  std::optional<std::string> value = {};
  std::optional<std::int64_t> partition = {};
  std::int64_t time_ms = 0;
  Headers headers = {};
  std::string unique_id = {};  // empty: none
};

// Text that is base64 is also a valid JSON string, so the usual binary record needs no parser. Returns false, and takes
// nothing, if the next item is another. `into` keeps its memory from record to record.
bool take_usual_binary_record(ArrayItems& items, V2Record& into) {
  ArrayItems behind = items;
  const auto texts = behind.next_key_and_value();
  const auto decode = [](std::string_view text, std::optional<std::string>& bytes) {
    return sasl::decode_base64(text, bytes ? *bytes : bytes.emplace());
  };
  if (!texts || !decode(texts->value, into.value) || (texts->key && !decode(*texts->key, into.key)))
    return false;
  if (!texts->key) into.key.reset();
  items = behind;
  return true;
}

Outcome<V2Record> read_v2_record(Call& call, const V2Request& request, std::size_t place,
                                 std::string_view text) {
  constexpr std::size_t kRoomBytes = 8192;  // most records need no other memory
  std::array<unsigned char, kRoomBytes> room;
  json::monotonic_resource memory(room.data(), room.size());
  const auto parsed = records::parse_json(text, &memory);
  if (!parsed) return unexpected(check_body(fmt::format("in record {}, {}", place, parsed.error())).error());
  std::string error;
  const JsonFields fields = fields_named(call, *parsed, kV2RecordNames, error);
  const auto bytes_of = [&](std::string_view name) -> std::optional<std::string> {
    if (!fields.has(name)) return std::nullopt;
    const std::string_view written = request.format == Embedded::kJson ? member_of(text, name) : "";
    auto bytes = bytes_from(request.format, fields.field(name), written);
    if (!bytes && error.empty()) error = fmt::format("\"{}\" {}", name, bytes.error());
    return std::move(bytes).value_or(std::nullopt);
  };
  V2Record record{.key = bytes_of("key"), .value = bytes_of("value"), .partition = request.partition};
  if (fields.has("partition")) record.partition = fields.number("partition", 0, INT32_MAX);
  if (request.partition && record.partition != request.partition)
    fields.reject("partition", "that of the path, or left out");
  record.time_ms = timestamp_in(fields, request.now_ms);
  record.headers = headers_in(call, fields, kV2HeaderNames, error);
  if (fields.has("unique_id")) {
    record.unique_id = fields.text("unique_id");
    if (record.unique_id.empty()) fields.reject("unique_id", "a text that is not empty");
  }
  if (error.empty()) return record;
  return unexpected(check_body(fmt::format("in record {}, {}", place, error), Code::kBadRecords).error());
}

Outcome<> add_v2_record(const V2Record& record, const Delay& delay, Outbox& outbox, Screening& screening) {
  if (!record.unique_id.empty())
    if (auto unique = check_is_unique(screening.settings()); !unique) return unique;
  const auto added = outbox.add(record.partition, record.time_ms, record.key, record.value);
  if (!added) return unexpected(added.error());
  add_headers(**added, record.headers);
  delay.add_to(**added);
  if (!record.unique_id.empty()) (*added)->add({kafka::kUniqueIdHeader, as_bytes(record.unique_id)});
  screening.add(**added, record.key.has_value());
  return {};
}

// Checks the syntax of the whole body, and all but its records.
Outcome<> check_v2_body(Call& call, std::string_view body) {
  json::monotonic_resource memory(body.size() + body.size() / 4);
  const auto parsed = records::parse_json(body, &memory);
  if (!parsed) return check_body(parsed.error());
  std::string error;
  const json::array& all = fields_named(call, *parsed, kV2BodyNames, error).array("records");
  if (error.empty() && all.empty()) error = "\"records\" is empty";
  return check_body(error, Code::kBadRecords);
}

// Each record is parsed by itself, so its forms stay in the processor's cache. Only a body with other fields or with
// an error is also parsed as a whole.
Outcome<> add_v2_records(Call& call, const V2Request& request, std::string_view body, Outbox& outbox,
                         Screening& screening) {
  auto items = ArrayItems::of_first_member(body, "records");
  const bool is_checked = !items;
  if (is_checked) {
    if (auto whole = check_v2_body(call, body); !whole) return whole;
    items.emplace(member_of(body, "records"));
  }
  Outcome<> added;
  std::size_t count = 0;
  V2Record usual{.partition = request.partition, .time_ms = request.now_ms};
  for (; added; ++count) {
    if (request.format == Embedded::kBinary && take_usual_binary_record(*items, usual)) {
      added = add_v2_record(usual, request.delay, outbox, screening);
      continue;
    }
    const auto text = items->next();
    if (!text) break;
    const auto record = read_v2_record(call, request, count, *text);
    added = record ? add_v2_record(*record, request.delay, outbox, screening) : unexpected(record.error());
  }
  if (is_checked || (added && count > 0 && items->ends_object())) return added;
  const Outcome<> whole = check_v2_body(call, body);
  return whole ? added : whole;
}

// The REST Proxy answers 200 also if records have failed. A script that looks only at the status would lose them, so
// here the status is that of the first failure.
Answer v2_report(const std::vector<Outcome<Outbox::Written>>& outcomes) {
  constexpr int kMayRetry = 50003;
  const auto digits = [](const fmt::format_int& number) {
    return std::string_view(number.data(), number.size());
  };
  constexpr std::size_t kUsualBytes = 80;  // of a record's report
  std::string text = R"({"offsets":[)";
  text.reserve((outcomes.size() + 1) * kUsualBytes);
  const Problem* first = nullptr;
  for (const auto& one : outcomes) {
    if (one) {
      text.append(R"({"partition":)").append(digits(fmt::format_int(one->partition)));
      text.append(R"(,"offset":)").append(digits(fmt::format_int(one->offset)));
      if (one->is_repeat) text += R"(,"is_repeat":true)";
      text += R"(,"error_code":null,"error":null},)";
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
  if (first != nullptr) answer.response.status = static_cast<http::Status>(first->status());
  return answer;
}

Task<Answer> produce_v2(Call& call, std::size_t turn) {
  V2Request request;
  request.format = co_await format_of(call);
  if (call.arguments.size() > 1) request.partition = co_await call.partition_argument(1);
  std::string body = co_await call.body();
  const TopicRef topic = co_await call.client->topic_or_new(call.arguments[0]);
  const auto settings = co_await applied_settings(*call.client, call.arguments[0]);
  request.delay = co_await delay_of(call, call.arguments[0]);
  request.now_ms = call.services.loop.clock.wall_ms();
  std::optional<Screening> screening;
  const Outbox::Fill fill = [&](Outbox& empty) {
    screening.emplace(settings, request.now_ms);
    empty.expect(body.size());
    return call.work_on_body(body.size(),
                             [&] { return add_v2_records(call, request, body, empty, *screening); });
  };
  Outbox outbox = co_await Outbox::filled(*call.client, topic, turn, fill);
  std::string().swap(body);
  auto outcomes = screening->refusals();
  if (outcomes.empty()) outcomes = co_await outbox.send(*call.client);
  co_return v2_report(outcomes);
}

Task<Answer> produce_one(Call& call, std::size_t turn) {
  const std::string body = co_await call.body();
  records::JsonRecord parser;
  const auto message = parser.parse(body);
  if (!message) co_await check_body(message.error());
  const TopicRef topic = co_await call.client->current_topic(call.arguments[0]);
  const Delay delay = co_await delay_of(call, call.arguments[0]);
  if (names_unique_id(*message, body)) {
    const auto settings = co_await applied_settings(*call.client, call.arguments[0]);
    co_await check_is_unique(settings);
  }
  Outbox outbox(*call.client, topic, turn);
  std::optional<std::int64_t> partition;
  if (message->partition >= 0) partition = message->partition;
  const std::int64_t time_ms =
      message->timestamp_ms < 0 ? call.services.loop.clock.wall_ms() : message->timestamp_ms;
  NewRecord* record = co_await outbox.add(partition, time_ms, message->key, message->value);
  for (const auto& [name, value] : message->headers) record->add({name, value.transform(as_bytes)});
  delay.add_to(*record);
  auto outcomes = co_await outbox.send(*call.client);
  const Outbox::Written written = co_await std::move(outcomes.front());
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
  routes.add({"POST", "/api/topics/{}/messages", Effect::kChanges, "delay",
              [turn = std::size_t{0}](Call& call) mutable { return produce_one(call, turn++); }});
}

}  // namespace kontiki::gateway
