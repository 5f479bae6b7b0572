// The forms in which the REST Proxy embeds the parts of a record in JSON.
#pragma once

#include "gateway/calls/names.h"
#include "model/record_headers.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace kontiki::gateway {

enum class Embedded : std::uint8_t { kBinary, kJson, kText };

inline constexpr std::string_view kV2Type = "application/vnd.kafka.v2+json";
std::string v2_type(Embedded format);
// "binary", "json", "text" or "string", in any case.
std::optional<Embedded> embedded_named(std::string name);

// The bytes that `value` stands for; none for null. `text` is its JSON text, needed for kJson only.
Result<std::optional<std::string>, std::string> bytes_from(Embedded format, const json::value& value,
                                                           std::string_view text);
// JSON text for the bytes. None if they are not of this format.
std::optional<std::string> embed(Embedded format, std::optional<std::string_view> bytes);

// The "headers" of a record, whose values are base64. The first of the `names` that are obeyed holds a header's name.
using Headers = std::vector<std::pair<std::string, std::optional<std::string>>>;
Headers headers_in(Call& call, const JsonFields& record, const Names& names, std::string& error);
void add_headers(NewRecord& record, const Headers& headers);
// The "timestamp" of a record, in milliseconds or as text; the present time if it has none.
std::int64_t timestamp_in(const JsonFields& record, std::int64_t now_ms);

Answer v2_answer(const json::value& value);

}  // namespace kontiki::gateway
