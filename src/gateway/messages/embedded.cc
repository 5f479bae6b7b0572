#include "gateway/messages/embedded.h"

#include "base/utf8.h"
#include "cli/times.h"
#include "gateway/calls/json_spans.h"
#include "sasl/crypto.h"

#include <fmt/format.h>

#include <array>
#include <cctype>

namespace kontiki::gateway {
namespace {

constexpr std::array<std::string_view, 3> kEmbeddedNames{"binary", "json", "text"};

}  // namespace

std::string v2_type(Embedded format) {
  return fmt::format("application/vnd.kafka.{}.v2+json", kEmbeddedNames[static_cast<std::size_t>(format)]);
}

std::optional<Embedded> embedded_named(std::string name) {
  for (char& c : name) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  for (std::size_t i = 0; i < kEmbeddedNames.size(); ++i)
    if (name == kEmbeddedNames[i]) return static_cast<Embedded>(i);
  return name == "string" ? std::optional(Embedded::kText) : std::nullopt;
}

Result<std::optional<std::string>, std::string> bytes_from(Embedded format, const json::value& value,
                                                           std::string_view text) {
  if (value.is_null()) return std::nullopt;
  if (format == Embedded::kJson && !is_utf8(text)) return unexpected("must be UTF-8, as all JSON");
  if (format == Embedded::kJson) return without_blanks(text);
  const json::string* string = value.if_string();
  if (string == nullptr) return unexpected("must be a string");
  if (format == Embedded::kText) return std::string(*string);
  auto bytes = sasl::from_base64(*string);
  // Java's decoder, and so the REST Proxy, needs no padding.
  if (!bytes) bytes = sasl::from_base64(std::string(*string).append((4 - string->size() % 4) % 4, '='));
  if (!bytes) return unexpected("must be base64");
  return bytes;
}

std::optional<std::string> embed(Embedded format, std::optional<std::string_view> bytes) {
  if (!bytes) return "null";
  if (format == Embedded::kBinary) return '"' + sasl::to_base64(*bytes) + '"';
  if (format == Embedded::kText) return json_text(json::string(*bytes));
  if (!is_utf8(*bytes) || !records::parse_json(*bytes)) return std::nullopt;
  return std::string(*bytes);
}

Headers headers_in(Call& call, const JsonFields& record, const Names& names, std::string& error) {
  Headers headers;
  if (!record.has("headers")) return headers;
  for (const json::value& one : record.array("headers")) {
    const JsonFields header = fields_named(call, one, names, error);
    auto bytes = bytes_from(Embedded::kBinary, header.field("value"), "");
    if (!bytes) record.reject("headers", "a list of names with values in base64");
    headers.emplace_back(header.text(names.obeyed.substr(0, names.obeyed.find(' '))),
                         std::move(bytes).value_or(std::nullopt));
  }
  return headers;
}

void add_headers(NewRecord& record, const Headers& headers) {
  for (const auto& [name, bytes] : headers)
    record.add({name, bytes ? std::optional(as_bytes(*bytes)) : std::nullopt});
}

std::int64_t timestamp_in(const JsonFields& record, std::int64_t now_ms) {
  constexpr std::int64_t kYear10000Ms = 253'402'300'800'000;
  if (!record.has("timestamp")) return now_ms;
  if (record.field("timestamp").is_number()) return record.number("timestamp", 0, kYear10000Ms - 1);
  const auto time_ms = cli::parse_time(record.text("timestamp"), now_ms);
  if (!time_ms || *time_ms >= kYear10000Ms) record.reject("timestamp", "a time such as 2026-11-22T18:30:00Z");
  return time_ms.value_or(now_ms);
}

Answer v2_answer(const json::value& value) {
  Answer answer(value);
  answer.response.content_type = kV2Type;
  return answer;
}

}  // namespace kontiki::gateway
