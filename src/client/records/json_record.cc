#include "client/records/json_record.h"

#include "cli/suggestion.h"
#include "client/terminal/json.h"

#include <fmt/format.h>
#include <openssl/evp.h>

#include <algorithm>
#include <cstdint>
#include <vector>

namespace kontiki::client {
namespace {

const std::vector<std::string> kRecordFields{"topic",      "partition", "offset",       "timestamp_ms", "key",
                                             "key_base64", "value",     "value_base64", "headers"};

std::optional<std::string> from_base64(std::string_view text) {
  const std::size_t padding = text.ends_with("==") ? 2 : text.ends_with('=') ? 1 : 0;
  if (text.size() % 4 != 0 || text.find('=') < text.size() - padding) return std::nullopt;
  std::string bytes(text.size() / 4 * 3, '\0');
  const int size =
      EVP_DecodeBlock(reinterpret_cast<unsigned char*>(bytes.data()),
                      reinterpret_cast<const unsigned char*>(text.data()), static_cast<int>(text.size()));
  if (size != std::ssize(bytes)) return std::nullopt;
  bytes.resize(bytes.size() - padding);
  return bytes;
}

}  // namespace

std::optional<std::string_view> JsonRecord::bytes_of(const json::value& object, const std::string& name,
                                                     std::string& error) {
  const JsonFields fields(object, error);
  const std::string encoded = name + "_base64";
  if (fields.has(encoded)) {
    auto bytes = from_base64(fields.text(encoded));
    if (!bytes) fields.reject(encoded, "base64");
    if (fields.has(name)) fields.reject(name, "left out beside " + encoded);
    return decoded_.emplace_back(std::move(bytes).value_or(""));
  }
  if (!fields.has(name)) return std::nullopt;
  return fields.text(name);
}

Result<RecordView, std::string> JsonRecord::parse(std::string_view line) {
  decoded_.clear();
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
  record.partition = static_cast<std::int32_t>(number("partition", Syntax::kIntMax));
  record.offset = number("offset", Syntax::kLongMax);
  record.timestamp_ms = number("timestamp_ms", Syntax::kLongMax);
  record.key = bytes_of(parsed_, "key", error);
  record.value = bytes_of(parsed_, "value", error);
  if (fields.has("headers"))
    for (const json::value& header : fields.array("headers"))
      record.headers.emplace_back(JsonFields(header, error).text("name"), bytes_of(header, "value", error));
  if (!error.empty()) return unexpected(error);
  return record;
}

bool JsonRecord::has_all_fields() const {
  constexpr std::size_t kAlternatives = 2;  // key_base64 and value_base64
  return parsed_.is_object() && parsed_.get_object().size() == kRecordFields.size() - kAlternatives;
}

}  // namespace kontiki::client
