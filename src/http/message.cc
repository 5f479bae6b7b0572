#include "http/message.h"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <iterator>
#include <utility>

namespace kontiki::http {

std::string_view reason(Status status) {
  switch (status) {
#define KONTIKI_HTTP_STATUS(code, constant, text) \
  case Status::constant:                          \
    return text;
    KONTIKI_HTTP_STATUSES(KONTIKI_HTTP_STATUS)
#undef KONTIKI_HTTP_STATUS
  }
  return "Unknown";
}

std::optional<std::string_view> Request::field(std::string_view name) const {
  for (const auto& [its_name, value] : fields)
    if (its_name == name) return value;
  return std::nullopt;
}

Response Response::text(Status status, std::string_view sentence) {
  Response response;
  response.status = status;
  response.body = std::string(sentence) + "\n";
  return response;
}

Slice serialize_head(const Response& response, Framing framing, bool keep_alive,
                     std::optional<std::int64_t> wall_ms) {
  std::string head;
  const auto out = std::back_inserter(head);
  fmt::format_to(out, "HTTP/1.1 {} {}\r\n", static_cast<int>(response.status), reason(response.status));
  if (wall_ms)
    fmt::format_to(out, "Date: {:%a, %d %b %Y %H:%M:%S} GMT\r\n", fmt::gmtime(std::time_t{*wall_ms / 1000}));
  if (response.status != Status::kNoContent && response.status != Status::kNotModified) {
    fmt::format_to(out, "Content-Type: {}\r\n", response.content_type);
    if (framing == Framing::kLength) fmt::format_to(out, "Content-Length: {}\r\n", response.body.size());
    if (framing == Framing::kChunks) head += "Transfer-Encoding: chunked\r\n";
  }
  for (const auto& [name, value] : response.fields) fmt::format_to(out, "{}: {}\r\n", name, value);
  fmt::format_to(out, "Cache-Control: {}\r\nX-Content-Type-Options: nosniff\r\nConnection: {}\r\n\r\n",
                 response.may_cache ? "no-cache" : "no-store", keep_alive ? "keep-alive" : "close");
  return Slice::copy_of(head);
}

}  // namespace kontiki::http
