// Request and Response of HTTP/1.1, as pages see them. Values.
#pragma once

#include "base/slice.h"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace kontiki::http {

// The status codes that this server sends: S(code, constant, reason).
#define KONTIKI_HTTP_STATUSES(S)                           \
  S(200, kOk, "OK")                                        \
  S(201, kCreated, "Created")                              \
  S(204, kNoContent, "No Content")                         \
  S(303, kSeeOther, "See Other")                           \
  S(304, kNotModified, "Not Modified")                     \
  S(400, kBadRequest, "Bad Request")                       \
  S(401, kUnauthorized, "Unauthorized")                    \
  S(403, kForbidden, "Forbidden")                          \
  S(404, kNotFound, "Not Found")                           \
  S(405, kMethodNotAllowed, "Method Not Allowed")          \
  S(406, kNotAcceptable, "Not Acceptable")                 \
  S(408, kRequestTimeout, "Request Timeout")               \
  S(409, kConflict, "Conflict")                            \
  S(412, kPreconditionFailed, "Precondition Failed")       \
  S(413, kContentTooLarge, "Content Too Large")            \
  S(414, kUriTooLong, "URI Too Long")                      \
  S(415, kUnsupportedMediaType, "Unsupported Media Type")  \
  S(417, kExpectationFailed, "Expectation Failed")         \
  S(422, kUnprocessable, "Unprocessable Content")          \
  S(429, kTooManyRequests, "Too Many Requests")            \
  S(431, kHeadTooLarge, "Request Header Fields Too Large") \
  S(500, kInternalError, "Internal Server Error")          \
  S(501, kNotImplemented, "Not Implemented")               \
  S(503, kUnavailable, "Service Unavailable")              \
  S(505, kVersionNotSupported, "HTTP Version Not Supported")

enum class Status : std::uint16_t {
#define KONTIKI_HTTP_STATUS(code, constant, text) constant = code,
  KONTIKI_HTTP_STATUSES(KONTIKI_HTTP_STATUS)
#undef KONTIKI_HTTP_STATUS
};
std::string_view reason(Status status);

using Fields = std::vector<std::pair<std::string, std::string>>;

// The head of a request. Its body comes through the Exchange.
struct Request {
  std::string method;                           // as sent: methods are case-sensitive
  std::string path;                             // begins with '/'; not decoded
  std::string query;                            // after the '?', not decoded
  Fields fields;                                // names in small letters
  std::optional<std::uint64_t> body_bytes = 0;  // none: it comes in chunks
  bool keep_alive = true;
  bool is_http_1_0 = false;
  bool expects_continue = false;
  // Of its connection.
  std::string remote;
  bool is_encrypted = false;

  bool is_head() const { return method == "HEAD"; }
  // The first field of this name, given in small letters.
  std::optional<std::string_view> field(std::string_view name) const;
};

struct Response {
  Status status = Status::kOk;
  std::string content_type = "text/plain; charset=utf-8";
  std::string body;
  Fields fields;           // further ones; they must be free of line ends
  bool may_cache = false;  // a client may keep it, and asks each time whether it has changed

  // A sentence and a line end.
  static Response text(Status status, std::string_view sentence);
};

// Answers one request; called once, on the server's executor, at once or later. Harmless when the connection
// is gone by then.
using Respond = std::move_only_function<void(Response)>;
// A page that needs no body and answers in one piece.
using Handler = std::function<void(const Request&, Respond)>;

enum class Framing : std::uint8_t { kLength, kChunks, kUntilClose };
inline constexpr std::string_view kFirstByteOfHeads = "H";
Slice serialize_head(const Response& response, Framing framing, bool keep_alive,
                     std::optional<std::int64_t> wall_ms);

}  // namespace kontiki::http
