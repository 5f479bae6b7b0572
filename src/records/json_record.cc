#include "records/json_record.h"

#include "base/utf8.h"
#include "cli/suggestion.h"
#include "kafka/job_headers.h"
#include "model/job_batch_headers.h"
#include "sasl/crypto.h"

#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <vector>

namespace kontiki::records {
namespace {

const std::vector<std::string> kRecordFields{
    "topic",        "partition", "offset",    "timestamp_ms", "key",   "key_base64", "value",
    "value_base64", "headers",   "unique_id", "batch",        "after", "when",       "may_be_empty"};

void put(json::object& into, std::string_view name, const std::optional<std::string_view>& bytes) {
  if (!bytes) {
    into[name] = nullptr;
  } else if (is_utf8(*bytes)) {
    into[name] = json::string(*bytes);
  } else {
    into[std::string(name) + "_base64"] = sasl::to_base64(*bytes);
  }
}

bool has_data_but_no_value(const json::object& header) {
  return header.size() > 1 && !header.contains("value") && !header.contains("value_base64");
}

}  // namespace

json::object to_json(const RecordView& record) {
  json::object line{{"topic", record.topic},
                    {"partition", record.partition},
                    {"offset", record.offset},
                    {"timestamp_ms", record.timestamp_ms}};
  put(line, "key", record.key);
  put(line, "value", record.value);
  json::array headers;
  for (const auto& [name, value] : record.headers) {
    json::object header{{"name", as_utf8(std::string(name))}};
    if (!is_utf8(name)) put(header, "name", name);
    put(header, "value", value);
    headers.push_back(std::move(header));
  }
  line["headers"] = std::move(headers);
  return line;
}

std::string to_json_line(const RecordView& record) {
  return json::serialize(to_json(record)) + '\n';
}

std::string_view JsonRecord::decoded(const JsonFields& fields, std::string_view name) {
  auto bytes = sasl::from_base64(fields.text(name));
  if (!bytes) fields.reject(name, "base64");
  return decoded_.emplace_back(std::move(bytes).value_or(""));
}

std::optional<std::string_view> JsonRecord::bytes_of(const json::value& object, const std::string& name,
                                                     std::string& error) {
  const JsonFields fields(object, error);
  const std::string encoded = name + "_base64";
  if (fields.has(encoded)) {
    const std::string_view bytes = decoded(fields, encoded);
    if (fields.has(name)) fields.reject(name, "left out beside " + encoded);
    return bytes;
  }
  if (!fields.has(name)) return std::nullopt;
  return fields.text(name);
}

Result<RecordView, std::string> JsonRecord::parse(std::string_view line) {
  decoded_.clear();
  names_batch_ = false;
  auto parsed = parse_json(line);
  if (!parsed) return unexpected(parsed.error());
  parsed_ = std::move(*parsed);
  const json::object* object = parsed_.if_object();
  if (object == nullptr) return unexpected("it must be an object such as {\"key\":\"k\",\"value\":\"v\"}");
  for (const auto& entry : *object)
    if (const std::string_view name = entry.key(); std::ranges::count(kRecordFields, name) == 0)
      return unexpected(
          fmt::format("the field \"{}\" is unknown{}", name, cli::did_you_mean(name, kRecordFields)));
  // A null value deletes the key in a compacted topic, so it must be explicit.
  if (!object->contains("value") && !object->contains("value_base64"))
    return unexpected("the field \"value\" is missing");

  std::string error;
  const JsonFields fields(parsed_, error);
  const auto number = [&](std::string_view name, std::int64_t high) {
    return fields.has(name) ? fields.number(name, -1, high) : -1;
  };
  RecordView record;
  record.partition = static_cast<std::int32_t>(number("partition", INT32_MAX));
  record.offset = number("offset", INT64_MAX);
  record.timestamp_ms = number("timestamp_ms", INT64_MAX);
  record.key = bytes_of(parsed_, "key", error);
  record.value = bytes_of(parsed_, "value", error);
  if (fields.has("headers"))
    for (const json::value& header : fields.array("headers")) {
      const JsonFields parts(header, error);
      const std::string_view name =
          parts.has("name_base64") ? decoded(parts, "name_base64") : parts.text("name");
      record.headers.emplace_back(name, bytes_of(header, "value", error));
      if (error.empty() && has_data_but_no_value(header.get_object()))
        error = "a header has an unknown field, and no \"value\"";
    }
  for (const auto& [field, header] :
       {std::pair("batch", kBatchHeader), std::pair("after", kAfterHeader), std::pair("when", kWhenHeader)}) {
    if (!fields.has(field)) continue;
    record.headers.emplace_back(header, fields.text(field));
    names_batch_ = true;
  }
  if (fields.flag("may_be_empty")) record.headers.emplace_back(kMayBeEmptyHeader, "true");
  if (fields.has("unique_id")) record.headers.emplace_back(kafka::kUniqueIdHeader, fields.text("unique_id"));
  if (!error.empty()) return unexpected(error);
  return record;
}

bool JsonRecord::has_all_fields() const {
  // These are key_base64, value_base64, unique_id, batch, after, when and may_be_empty.
  constexpr std::size_t kAlternatives = 7;
  return parsed_.is_object() && parsed_.get_object().size() == kRecordFields.size() - kAlternatives;
}

}  // namespace kontiki::records
