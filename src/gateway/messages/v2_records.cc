#include "gateway/messages/v2_records.h"

#include "gateway/calls/json_spans.h"
#include "gateway/messages/delay.h"
#include "gateway/messages/first_use.h"
#include "gateway/messages/proxy_routes.h"
#include "gateway/messages/screening.h"
#include "kafka/job_headers.h"
#include "sasl/crypto.h"

#include <boost/json/monotonic_resource.hpp>
#include <fmt/format.h>

#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>

namespace kontiki::gateway {
namespace {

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
  bool names_batch = false;
};

// Many clients send a whole request again after any status but 200. So a record that the topic can never take keeps the
// others from being written.
class Screening {
 public:
  // `to` outlives it.
  Screening(const TopicToWrite& to, std::int64_t now_ms) : to_(to), settings_(to.settings), now_ms_(now_ms) {}

  void add(const NewRecord& record, bool has_key);
  // A record that passes needs only count_passed(). Any other needs add().
  bool passes(const DirectRecord& record) const {
    return !settings_ ||
           (surely_fits(*settings_, record.written_size()) &&
            !objection_to_fields(*settings_, record.key().has_value(), record.timestamp_ms(), now_ms_));
  }
  void count_passed() { ++count_; }

  const TopicToWrite& to() const { return to_; }

  // One for each record; none if all may be sent.
  std::vector<Outcome<Producer::Written>> refusals() const;

 private:
  const TopicToWrite& to_;
  const std::optional<metadata::TopicSettings>& settings_;
  const std::int64_t now_ms_;
  std::size_t count_ = 0;
  std::map<std::size_t, Problem> refused_;
};

void Screening::add(const NewRecord& record, bool has_key) {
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

std::vector<Outcome<Producer::Written>> Screening::refusals() const {
  if (refused_.empty()) return {};
  std::vector<Outcome<Producer::Written>> all(count_, unexpected(refused_.begin()->second));
  for (const auto& [place, problem] : refused_) all[place] = unexpected(problem);
  return all;
}

// Text that is base64 is also a valid JSON string, so the usual binary record needs no parser.
class UsualRecords {
 public:
  explicit UsualRecords(const V2Request& request)
      : partition_(request.partition),
        record_(request.now_ms, request.delay.headers(),
                [this](std::span<std::byte> value) { return sasl::decode_base64(texts_.value, value); }) {}
  UsualRecords(const UsualRecords&) = delete;
  UsualRecords& operator=(const UsualRecords&) = delete;

  // Adds the next items, and returns their number. It stops before one that is no usual record, has any fault, or exceeds
  // `values_max`.
  std::size_t add(ArrayItems& items, std::size_t values_max, Producer& producer, Screening& screening) {
    for (std::size_t count = 0, values = 0;; ++count) {
      const std::size_t item_bytes = items.peek_key_and_value(texts_);
      values += texts_.key ? 2 : 1;
      if (item_bytes == 0 || values > values_max || !decode_key()) return count;
      record_.assign(texts_.key ? std::optional<Bytes>(key_) : std::nullopt,
                     sasl::decoded_size(texts_.value));
      if (!screening.passes(record_) || !producer.add(partition_, record_)) return count;
      screening.count_passed();
      items.skip(item_bytes);
    }
  }

 private:
  bool decode_key() {
    if (!texts_.key) return true;
    key_.resize(sasl::decoded_size(*texts_.key));
    return sasl::decode_base64(*texts_.key, key_);
  }

  const std::optional<std::int64_t> partition_;
  KeyAndValue texts_;
  std::vector<std::byte> key_;
  DirectRecord record_;
};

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
  record.names_batch = fields.has("batch") || fields.has("after") || fields.has("when");
  if (error.empty()) return record;
  return unexpected(check_body(fmt::format("in record {}, {}", place, error), Code::kBadRecords).error());
}

Outcome<> add_v2_record(const V2Record& record, const Delay& delay, Producer& producer,
                        Screening& screening) {
  constexpr auto kUniqueIds = metadata::QueueFeature::kUniqueIds;
  const TopicToWrite& to = screening.to();
  if (!record.unique_id.empty() && !to.settings)
    return refuse(Code::kUnavailable, "This broker does not know the topic yet. Try again.");
  if (const auto objection = record.unique_id.empty() ? std::nullopt : objection_to_feature(to, kUniqueIds))
    return refuse(Code::kBadRequest, fmt::format("The request is refused, because {}.", *objection));
  if (record.names_batch && to.settings && to.settings->queue.rules)
    return refuse(
        Code::kBadRequest,
        "This route has no fields batch, after and when. Use POST /queues/{queue}/add, or the headers "
        "x-opt-batch, x-opt-after and x-opt-when.");
  const auto added = producer.add(record.partition, record.time_ms, record.key, record.value);
  if (!added) return unexpected(added.error());
  add_headers(**added, record.headers);
  delay.add_to(**added);
  if (!record.unique_id.empty()) {
    (*added)->add({kafka::kUniqueIdHeader, as_bytes(record.unique_id)});
    ask_for_feature(to, kUniqueIds, **added);
  }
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
Outcome<> add_v2_records(Call& call, const V2Request& request, std::string_view body, Producer& producer,
                         Screening& screening) {
  auto items = ArrayItems::of_first_member(body, "records");
  const bool is_checked = !items;
  if (is_checked) {
    if (auto whole = check_v2_body(call, body); !whole) return whole;
    items.emplace(member_of(body, "records"));
  }
  Outcome<> added;
  std::size_t count = 0;
  UsualRecords usual(request);
  for (; added; ++count) {
    if (request.format == Embedded::kBinary) count += usual.add(*items, SIZE_MAX, producer, screening);
    const auto text = items->next();
    if (!text) break;
    const auto record = read_v2_record(call, request, count, *text);
    added = record ? add_v2_record(*record, request.delay, producer, screening) : unexpected(record.error());
  }
  if (is_checked || (added && count > 0 && items->ends_object())) return added;
  const Outcome<> whole = check_v2_body(call, body);
  return whole ? added : whole;
}

// The usual binary record has a value, perhaps a key before it, and nothing else. None if the body begins otherwise.
std::optional<KeyAndValue> first_usual_record(std::string_view body) {
  const auto items = ArrayItems::of_first_member(body, "records");
  KeyAndValue texts;
  return items && items->peek_key_and_value(texts) > 0 ? std::optional(texts) : std::nullopt;
}

// Returns false if the body has anything but usual binary records that the topic takes, or more than `values_max` JSON values.
// `producer` and `screening` are then of no more use.
bool add_only_usual_records(const V2Request& request, std::string_view body, std::size_t values_max,
                            Producer& producer, Screening& screening) {
  constexpr std::size_t kOuterValues = 2;  // the body and its array
  auto items = ArrayItems::of_first_member(body, "records");
  return items && values_max > kOuterValues &&
         UsualRecords(request).add(*items, values_max - kOuterValues, producer, screening) > 0 &&
         items->ends_object();
}

Producer producer_for(const Client& client, TopicRef topic, std::size_t turn, Embedded format,
                      std::size_t body_bytes) {
  Producer producer(client, std::move(topic), turn);
  // Four digits of base64 are three bytes, and a record's framing may be longer than its JSON.
  producer.expect(format == Embedded::kBinary ? body_bytes / 5 * 4 : body_bytes);
  return producer;
}

}  // namespace

Task<V2Records> read_v2_records(Call& call, Embedded format, std::size_t turn) {
  V2Request request;
  request.format = format;
  if (call.arguments.size() > 1) request.partition = co_await call.partition_argument(1);
  const Slice body = co_await call.uncounted_body();
  const auto usual = format == Embedded::kBinary ? first_usual_record(body.text()) : std::nullopt;
  // Counting the values of a large body takes a pass over it, which usual records do without.
  std::size_t values_max = 0;
  if (usual) values_max = co_await call.hold_for_likely_values(body);
  if (values_max == 0) co_await call.hold_for_all_values(body);
  const TopicToWrite target = co_await topic_to_write(*call.client, call.arguments[0]);
  request.delay = co_await delay_of(call, call.arguments[0]);
  // A usual record with a key goes straight into its batch only if the client knows the topic's rule for keys.
  if (usual && usual->key && !request.partition && target.topic->partitions.size() > 1)
    co_await call.client->partitioner_of(*target.topic);
  request.now_ms = call.services.loop.clock.wall_ms();

  if (values_max > 0) {
    V2Records records{producer_for(*call.client, target.topic, turn, format, body.size()), {}};
    bool is_whole = false;
    const Task<> adding = call.work_on_body(body.size(), [&] {
      Screening screening(target, request.now_ms);
      is_whole = add_only_usual_records(request, body.text(), values_max, records.producer, screening);
      return Outcome<>();
    });
    co_await adding;
    if (is_whole) co_return records;
  }
  // The memory of a failed attempt is free again before this waits for more.
  if (values_max > 0) co_await call.hold_for_all_values(body);
  Producer producer = producer_for(*call.client, target.topic, turn, format, body.size());
  Screening screening(target, request.now_ms);
  const Task<> adding = call.work_on_body(
      body.size(), [&] { return add_v2_records(call, request, body.text(), producer, screening); });
  co_await adding;
  V2Records records{std::move(producer), screening.refusals()};
  co_return records;
}

}  // namespace kontiki::gateway
