// The REST Proxy's v3 request that writes records. Its body is a stream of JSON objects, and its answer has one report
// for each, in their order. The records that have arrived together are written together.
#include "cli/times.h"
#include "gateway/calls/json_spans.h"
#include "gateway/cluster/clients.h"
#include "gateway/messages/delay.h"
#include "gateway/messages/embedded.h"
#include "gateway/messages/handlers.h"
#include "gateway/messages/proxy_routes.h"
#include "gateway/messages/screening.h"
#include "kafka_client/produce/producer.h"
#include "kafka_client/settings.h"

#include <fmt/format.h>

namespace kontiki::gateway {
namespace {

// A client that sends its whole body before it reads still gets so many bytes of reports.
constexpr std::size_t kUnreadReportsBytes = 32u << 20;
constexpr std::size_t kWeightOfRecords =
    4;  // beside other bodies, since a record may be of many short values

struct V3Data {
  std::optional<std::string> bytes;
  json::value report;  // null if the record has no such part
};

V3Data data_of(Call& call, const JsonFields& record, std::string_view text, std::string_view name,
               std::string& error) {
  if (!record.has(name)) return {};
  const JsonFields fields = fields_named(call, record.field(name), kV3DataNames, error);
  const std::string type(fields.has("type") ? fields.text("type") : "");
  const auto format = embedded_named(type);
  if (!format)
    record.reject(name, "of the type BINARY, JSON or STRING; types with schemas are not supported");
  if (!error.empty()) return {};
  auto bytes = bytes_from(*format, fields.field("data"), member_of(member_of(text, name), "data"));
  if (!bytes) error = fmt::format("the data of \"{}\" {}", name, bytes.error());
  V3Data data{std::move(bytes).value_or(std::nullopt), {}};
  data.report = json::object{{"type", type}, {"size", data.bytes ? data.bytes->size() : 0}};
  return data;
}

// Returns the part of the report that is known before the record is written.
Outcome<json::object> add_v3_record(Call& call, const std::optional<metadata::TopicSettings>& settings,
                                    const Delay& delay, Producer& producer, std::string_view text) {
  const auto parsed = records::parse_json(text);
  std::string error = parsed ? "" : parsed.error();
  if (!parsed) return unexpected(check_body(error).error());
  const JsonFields fields = fields_named(call, *parsed, kV3RecordNames, error);
  V3Data key = data_of(call, fields, text, "key", error);
  V3Data value = data_of(call, fields, text, "value", error);
  std::optional<std::int64_t> partition;
  if (fields.has("partition_id")) partition = fields.number("partition_id", 0, INT32_MAX);
  const std::int64_t now_ms = call.services.loop.clock.wall_ms();
  const std::int64_t time_ms = timestamp_in(fields, now_ms);
  const Headers headers = headers_in(call, fields, kV3NameAndValueNames, error);
  if (!error.empty()) return unexpected(check_body(error).error());
  if (settings)
    if (const auto objection = objection_to_fields(*settings, key.bytes.has_value(), time_ms, now_ms))
      return refuse(Code::kBadRequest, fmt::format("The record {}.", *objection));

  const auto record = producer.add(partition, time_ms, key.bytes, value.bytes);
  if (!record) return unexpected(record.error());
  add_headers(**record, headers);
  delay.add_to(**record);
  json::object report;
  if (!key.report.is_null()) report["key"] = std::move(key.report);
  if (!value.report.is_null()) report["value"] = std::move(value.report);
  return report;
}

std::string failure_line(const Problem& problem) {
  return json_text(json::object{{"error_code", problem.status()}, {"message", problem.message}}) + "\r\n";
}

Task<std::string> write_v3_records(Call& call, const std::vector<std::string>& texts, std::size_t turn,
                                   const Producer::Options& options) {
  const TopicToWrite target = co_await topic_to_write(*call.client, call.arguments[1]);
  const Delay delay = co_await delay_of(call, call.arguments[1]);
  std::vector<Outcome<json::object>> added;
  std::size_t bytes = 0;
  for (const std::string& text : texts) bytes += text.size();
  Producer producer(*call.client, target.topic, turn);
  producer.set_options(options);
  producer.expect(bytes);
  const Task<> filling = call.work_on_body(bytes, [&] {
    for (const std::string& text : texts)
      added.push_back(add_v3_record(call, target.settings, delay, producer, text));
    return Outcome<>();
  });
  co_await filling;
  const auto outcomes = co_await producer.send(*call.client);
  if (const Problem* denial = kafka_client::quota_refusal_in(outcomes)) co_await unexpected(*denial);
  std::string lines;
  auto next = outcomes.begin();
  for (const auto& parts : added) {
    const Outcome<Producer::Written> written = parts ? *next++ : unexpected(parts.error());
    if (!written) {
      lines += failure_line(written.error());
      continue;
    }
    json::object report{{"error_code", 200},
                        {"cluster_id", call.arguments[0]},
                        {"topic_name", call.arguments[1]},
                        {"partition_id", written->partition},
                        {"offset", written->offset},
                        {"timestamp", cli::time_text(written->timestamp_ms)}};
    if (written->is_repeat) report["is_repeat"] = true;
    report.insert(parts->begin(), parts->end());
    lines += json_text(report) + "\r\n";
  }
  co_return lines;
}

Task<> send_reports(Call& call, std::string& reports) {
  if (!call.is_streaming()) call.begin_stream("application/json");
  return call.write(Slice::copy_of(std::exchange(reports, {})), kUnreadReportsBytes);
}

// Leaves the reports that it has not sent in `reports`. Those of a body with a known length wait for its end, because
// nginx sends no more of a request once the answer has begun.
Task<> write_v3_body(Call& call, std::size_t& turn, std::string& reports) {
  ValueEnd ends;
  std::string unfinished;
  Producer::Trouble trouble;
  Producer::Options options{.trouble = &trouble};
  for (bool is_first = true, is_last = false; !is_last; is_first = false) {
    const http::BodyPiece piece = co_await call.body_piece();
    is_last = piece.is_last;
    const std::size_t bytes = unfinished.size() + piece.bytes.size();
    if (const std::size_t bytes_max = call.body_bytes_max() / kWeightOfRecords; bytes > bytes_max)
      co_await refuse(
          Code::kTooLarge,
          fmt::format("A record is too large: it may have {} bytes of JSON. The stream ends here, and the "
                      "records behind it are not written.",
                      bytes_max));
    co_await call.hold_for_body(bytes * kWeightOfRecords);
    std::vector<std::string> texts;
    std::string_view rest = piece.bytes.text();
    if (is_first && rest.starts_with(kByteOrderMark)) rest.remove_prefix(kByteOrderMark.size());
    bool is_garbage = false;  // no later record can be told from it
    while (const auto size = is_garbage ? std::nullopt : ends.find(rest)) {
      texts.push_back(std::exchange(unfinished, {}).append(rest.substr(0, *size)));
      rest.remove_prefix(*size);
      is_garbage = !texts.back().ends_with('}');
    }
    unfinished += rest;
    if (unfinished.find_first_not_of(" \t\r\n") == unfinished.npos) unfinished.clear();
    if (is_last && !is_garbage && !unfinished.empty()) texts.push_back(unfinished);
    if (texts.empty()) continue;
    const std::string lines = co_await write_v3_records(call, texts, turn++, options);
    options.waits_for_quota = true;  // the request can no longer be refused as a whole
    reports += lines;
    if (is_garbage) break;
    const bool has_room = reports.size() < kUnreadReportsBytes && !call.services.answers.is_overdrawn();
    if (call.request.body_bytes && !call.is_streaming() && has_room)
      call.count_answer(reports.size());
    else
      co_await send_reports(call, reports);
  }
}

Task<Answer> produce_v3(Call& call, std::size_t& turn) {
  co_await found_or_created_topic(*call.client, call.arguments[1]);
  std::string reports;
  const Task<> writing = write_v3_body(call, turn, reports);
  Outcome<> written = co_await attempt(writing);
  if (!reports.empty()) co_await send_reports(call, reports);
  co_await std::move(written);
  if (!call.is_streaming()) co_await refuse(Code::kBadRecords, "The body has no record.");
  co_return Answer::no_content();
}

}  // namespace

void add_v3_produce_route(Routes& routes) {
  add_proxy_route(routes,
                  {"POST", "/v3/clusters/{}/topics/{}/records", Effect::kMessages, kAnyNames,
                   [turn = std::size_t{0}](Call& call) mutable { return produce_v3(call, turn); }},
                  kProduceParameters);
}

}  // namespace kontiki::gateway
