#include "http/parser.h"

#include <boost/beast/http/basic_parser.hpp>

#include <algorithm>
#include <cctype>
#include <utility>

namespace kontiki::http {
namespace {

namespace beast = boost::beast;

constexpr std::string_view kLineEnd = "\r\n";
constexpr std::string_view kHeadEnd = "\r\n\r\n";
constexpr std::size_t kChunkHeadBytesMax = 8192;  // also of the fields behind the last chunk

std::string in_small_letters(std::string_view text) {
  std::string small(text);
  for (char& c : small) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  return small;
}

bool read_target(std::string_view target, Request& request) {
  if (!std::ranges::all_of(target, [](char c) { return c > 0x20 && c < 0x7f; })) return false;
  if (!target.starts_with('/')) {
    // The absolute form, as sent to a proxy, must be understood too.
    constexpr std::string_view kScheme = "http://";
    if (in_small_letters(target.substr(0, kScheme.size())) != kScheme) return false;
    target.remove_prefix(kScheme.size());
    target.remove_prefix(std::min(target.find_first_of("/?"), target.size()));
  }
  const auto question = std::min(target.find('?'), target.size());
  request.path = target.substr(0, question);
  if (request.path.empty()) request.path = "/";
  if (question < target.size()) request.query = target.substr(question + 1);
  return true;
}

// Why a head is refused before Beast reads it. `head` may lack its end.
std::optional<Status> check_bytes(std::string_view head) {
  const auto line = head.find('\n');
  if (std::min(line, head.size()) > Parser::kRequestLineBytesMax) return Status::kUriTooLong;
  if (line != head.npos && (line == 0 || head[line - 1] != '\r')) return Status::kBadRequest;
  if (head.size() > Parser::kHeadBytesMax) return Status::kHeadTooLarge;
  return std::nullopt;
}

Status status_of(beast::error_code error, std::string_view head) {
  const auto line = head.substr(0, head.find(kLineEnd));
  const auto version = line.substr(line.rfind(' ') + 1);
  const bool is_other_http = version.size() == 8 && version.starts_with("HTTP/") && version[5] > '1';
  return error == beast::http::error::bad_version && is_other_http ? Status::kVersionNotSupported
                                                                   : Status::kBadRequest;
}

std::optional<Status> check_fields(const Request& request, bool is_chunked) {
  const auto count = [&](std::string_view name) {
    return std::ranges::count(request.fields, name, &Fields::value_type::first);
  };
  if (request.fields.size() > Parser::kFieldsMax) return Status::kHeadTooLarge;
  if (count("host") > 1 || (count("host") == 0 && !request.is_http_1_0)) return Status::kBadRequest;
  if (request.field("content-length").value_or("").contains(',')) return Status::kBadRequest;
  if (const auto coding = request.field("transfer-encoding")) {
    if (count("content-length") > 0 || count("transfer-encoding") > 1 || request.is_http_1_0)
      return Status::kBadRequest;
    if (!is_chunked || in_small_letters(*coding) != "chunked") return Status::kNotImplemented;
  }
  if (const auto expected = request.field("expect");
      expected && in_small_letters(*expected) != "100-continue")
    return Status::kExpectationFailed;
  return std::nullopt;
}

}  // namespace

class Parser::Message final : public beast::http::basic_parser<true> {
 public:
  Message() {
    header_limit(2 * kHeadBytesMax);
    body_limit(UINT64_MAX);  // the reader of the body has its own
  }

  Request request;
  std::string* body = nullptr;

 private:
  using Error = beast::error_code;
  using Text = beast::string_view;

  void on_request_impl(beast::http::verb, Text method, Text target, int version, Error& error) override {
    request.method = method;
    request.is_http_1_0 = version == 10;
    if (!read_target(target, request)) error = beast::http::error::bad_target;
  }
  void on_field_impl(beast::http::field, Text name, Text value, Error&) override {
    if (!is_header_done()) request.fields.emplace_back(in_small_letters(name), value);
  }
  std::size_t on_body_impl(Text bytes, Error&) override {
    if (body != nullptr) body->append(bytes.data(), bytes.size());
    return bytes.size();
  }
  std::size_t on_chunk_body_impl(std::uint64_t, Text bytes, Error& error) override {
    return on_body_impl(bytes, error);
  }
  void on_response_impl(int, Text, int, Error&) override {}
  void on_header_impl(Error&) override {}
  void on_body_init_impl(const boost::optional<std::uint64_t>&, Error&) override {}
  void on_chunk_header_impl(std::uint64_t, Text, Error&) override {}
  void on_finish_impl(Error&) override {}
};

Parser::Parser() = default;
Parser::~Parser() = default;
Parser::Parser(Parser&&) noexcept = default;
Parser& Parser::operator=(Parser&&) noexcept = default;

void Parser::feed(Bytes bytes) {
  buffer_.erase(0, std::exchange(read_, 0));
  buffer_.append(as_text(bytes));
}

Result<std::optional<Request>, Status> Parser::next() {
  CHECK(!is_inside_body(), "a body is taken before the next head");
  // Old clients end a body with a line end that its length does not count.
  while (unread().starts_with(kLineEnd)) read_ += kLineEnd.size();
  const auto end = unread().find(kHeadEnd, searched_);
  const auto head = unread().substr(0, end == std::string::npos ? end : end + kHeadEnd.size());
  if (const auto refused = check_bytes(head)) return unexpected(*refused);
  if (end == std::string::npos) {
    searched_ = head.size() - std::min(head.size(), kHeadEnd.size() - 1);
    if (head.empty()) {  // an idle connection keeps no memory
      std::string().swap(buffer_);
      read_ = 0;
    }
    return std::nullopt;
  }
  if (head.contains("\r\n ") || head.contains("\r\n\t")) return unexpected(Status::kBadRequest);

  auto message = std::make_unique<Message>();
  beast::error_code error;
  message->put(boost::asio::const_buffer(head.data(), head.size()), error);
  if (error) return unexpected(status_of(error, head));
  if (const auto refused = check_fields(message->request, message->chunked())) return unexpected(*refused);
  read_ += head.size();
  searched_ = 0;
  Request request = std::move(message->request);
  request.keep_alive = message->keep_alive();
  request.expects_continue = request.field("expect").has_value() && !request.is_http_1_0;
  request.body_bytes = message->content_length().value_or(0);
  if (message->chunked()) request.body_bytes.reset();
  if (!message->is_done()) message_ = std::move(message);
  return request;
}

std::size_t Parser::body_bytes_left() const {
  return is_inside_body() ? message_->content_length_remaining().value_or(0) : 0;
}

std::optional<Slice> Parser::pass_body(const Slice& bytes) {
  if (!is_inside_body() || message_->chunked() || !unread().empty()) return std::nullopt;
  beast::error_code error;
  message_->body = nullptr;
  const std::size_t taken = message_->put(boost::asio::const_buffer(bytes.data(), bytes.size()), error);
  CHECK(!error, "any bytes fit into a body with a length");
  if (message_->is_done()) message_.reset();
  feed(bytes.bytes().subspan(taken));
  return bytes.sub(0, taken);
}

Result<void, Status> Parser::take_body(std::string& into) {
  while (is_inside_body() && !unread().empty()) {
    // Beast has no bound for the head of a chunk, so it never sees more than one may have.
    const auto bytes = unread().substr(0, kChunkHeadBytesMax);
    beast::error_code error;
    message_->body = &into;
    const std::size_t taken = message_->put(boost::asio::const_buffer(bytes.data(), bytes.size()), error);
    read_ += taken;
    if (error == beast::http::error::need_more && bytes.size() < kChunkHeadBytesMax) break;
    if (error && (error != beast::http::error::need_more || taken == 0))
      return unexpected(Status::kBadRequest);
    if (message_->is_done()) message_.reset();
  }
  if (unread().empty()) {  // the reader of the body counts its memory, and nobody counts this copy
    std::string().swap(buffer_);
    read_ = 0;
  }
  return {};
}

}  // namespace kontiki::http
