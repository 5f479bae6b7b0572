#include "gateway/calls/call.h"

#include "base/log.h"
#include "base/printable.h"
#include "cli/suggestion.h"
#include "gateway/calls/commons.h"
#include "gateway/calls/library_advice.h"
#include "gateway/calls/library_version.h"
#include "kafka/field.h"
#include "sasl/crypto.h"

#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <charconv>
#include <utility>

namespace kontiki::gateway {
namespace {

constexpr std::size_t kSmallAnswerBytes = 128u << 10;
constexpr std::size_t kLinksPerRequest = 3;

Outcome<> check_name(std::string_view kind, std::string_view name, std::optional<std::string_view> known) {
  bool is_known = !known;
  if (known) for_each_part(*known, ' ', [&](std::string_view one) { is_known |= one == name; });
  if (is_known) return {};
  std::vector<std::string> names;
  for_each_part(*known, ' ', [&](std::string_view one) { names.emplace_back(one); });
  return refuse(Code::kBadRequest,
                fmt::format("The {} \"{}\" is unknown{}. This request takes: {}.", kind, name,
                            cli::did_you_mean(name, names), names.empty() ? "none" : *known));
}

// Refuses a text that no request to a broker could carry. A worker's reason may have any length, since it is shortened.
// Results, progress and the PEM texts of a mirror travel as bytes, and have their own bounds.
Outcome<> check_text_sizes(std::string_view name, const json::value& value) {
  if (name.size() > kafka::kTextBytesMax)
    return check_body(fmt::format("the name of a field has more than {} bytes", kafka::kTextBytesMax));
  if (value.is_string() && value.get_string().size() > kafka::kTextBytesMax && name != "reason" &&
      name != "result" && name != "result_error" && name != "progress" && !name.ends_with(".pem"))
    return check_body(fmt::format("\"{}\" has more than {} bytes", name, kafka::kTextBytesMax));
  if (const json::array* array = value.if_array())
    for (const json::value& element : *array)
      if (Outcome<> checked = check_text_sizes(name, element); !checked) return checked;
  if (const json::object* object = value.if_object())
    for (const auto& field : *object)
      if (Outcome<> checked = check_text_sizes(field.key(), field.value()); !checked) return checked;
  return {};
}

Outcome<std::int64_t> whole_number(std::string_view name, std::string_view text, std::int64_t low,
                                   std::int64_t high) {
  std::int64_t value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error == std::errc() && end == text.data() + text.size() && value >= low && value <= high) return value;
  return refuse(Code::kBadRequest,
                fmt::format("\"{}\" must be a whole number from {} to {}, not '{}'.", name, low, high, text));
}

// Each proxy of a chain may add its own value, and the first one faces the client.
std::optional<std::string_view> forwarded(const http::Request& request, std::string_view name) {
  const std::string_view all = request.field(name).value_or("");
  return all.empty() ? std::nullopt : std::optional(all.substr(0, all.find(',')));
}

}  // namespace

Services::Services(env::Executor& executor, const env::Clock& clock, env::Network& peers, Options its_options)
    : options(std::move(its_options)),
      loop{executor, clock},
      broker(loop, peers),
      questions(loop, broker),
      logins(loop, broker),
      bodies(loop, options.memory_bytes, options.commons.get()),
      answers(loop, options.memory_bytes, options.commons ? &commons->answer_bytes : nullptr),
      clients(loop, broker, answers,
              kLinksPerRequest * options.requests_max / std::max<std::size_t>(1, options.job_threads)) {}

// ---- answers --------------------------------------------------------------------------------------------

Answer::Answer(const json::value& value, http::Status status) : Answer(of_text(json_text(value))) {
  response.status = status;
}

Answer Answer::of_text(std::string json_text) {
  Answer answer{http::Response()};
  answer.response.content_type = "application/json";
  answer.response.body = std::move(json_text) + '\n';
  return answer;
}

void Answer::say_when_to_retry(const Problem& problem) {
  if (problem.code == Code::kUnavailable || problem.code == Code::kTooMany)
    response.fields.emplace_back("Retry-After", std::to_string(problem.retry_after_s));
}

Answer Answer::no_content() {
  Answer answer{http::Response()};
  answer.response.status = http::Status::kNoContent;
  return answer;
}

json::object problem_json(const Problem& problem) {
  return {{"error_code", static_cast<std::int32_t>(problem.code)}, {"message", problem.message}};
}

// ---- the head -------------------------------------------------------------------------------------------

void for_each_part(std::string_view text, char separator,
                   const std::function<void(std::string_view)>& visit) {
  while (!text.empty()) {
    const std::size_t end = std::min(text.find(separator), text.size());
    if (end > 0) visit(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
  }
}

void for_each_cookie(const http::Request& request, std::string_view prefix,
                     const std::function<void(std::string_view)>& visit) {
  for_each_part(request.field("cookie").value_or(""), ';', [&](std::string_view cookie) {
    if (cookie.starts_with(' ')) cookie.remove_prefix(1);
    if (cookie.starts_with(prefix)) visit(cookie.substr(prefix.size()));
  });
}

std::optional<std::string> url_decoded(std::string_view text) {
  std::string plain;
  for (std::size_t at = 0; at < text.size(); ++at) {
    auto byte = static_cast<unsigned char>(text[at]);
    if (byte == '%') {
      const char* digits = text.data() + at + 1;
      if (at + 2 >= text.size() || std::from_chars(digits, digits + 2, byte, 16).ptr != digits + 2)
        return std::nullopt;
      at += 2;
    }
    plain += static_cast<char>(byte);
  }
  return plain;
}

std::string url_encoded(std::string_view text) {
  std::string encoded;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    const bool is_plain = std::isalnum(byte) != 0 || std::string_view("-._~").contains(c);
    encoded += is_plain ? std::string(1, c) : fmt::format("%{:02X}", byte);
  }
  return encoded;
}

std::string random_token() {
  std::string token;
  for (const char byte : sasl::random_bytes(15))
    token += fmt::format("{:02x}", static_cast<unsigned char>(byte));
  return token;
}

Call::Call(Services& its_services, http::Request its_request, http::Exchange its_exchange)
    : services(its_services),
      request(std::move(its_request)),
      exchange(std::move(its_exchange)),
      body_(services.loop, services.bodies, request, exchange),
      answer_hold_(services.answers) {}

Outcome<> Call::read_query(std::optional<std::string_view> known) {
  std::string query = request.query;
  std::ranges::replace(query, '+', ' ');
  Outcome<> outcome;
  for_each_part(query, '&', [&](std::string_view part) {
    const std::size_t equals = std::min(part.find('='), part.size());
    const auto name = url_decoded(part.substr(0, equals));
    const auto value = url_decoded(part.substr(std::min(equals + 1, part.size())));
    if (!name || !value) {
      outcome = refuse(Code::kBadRequest,
                       fmt::format("'{}' in the query has a wrong escape. Write % as %25.", part));
    } else if (outcome && *name == kLibraryParameter) {
      outcome = check_library_version(*value, services.options.version);
    } else if (outcome) {
      outcome = check_name("parameter", *name, known);
      if (known && parameter(*name).value_or(*value) != *value)
        outcome = refuse(Code::kBadRequest, fmt::format("The query has \"{}\" twice. Give it once.", *name));
      parameters_[*name] = *value;
    }
  });
  return outcome;
}

std::optional<std::string> Call::parameter(std::string_view name) const {
  const auto found = parameters_.find(name);
  return found == parameters_.end() || found->second.empty() ? std::nullopt : std::optional(found->second);
}

Outcome<std::string> Call::required(std::string_view name) const {
  if (auto text = parameter(name)) return std::move(*text);
  return refuse(Code::kBadRequest, fmt::format("The query needs the parameter \"{}\".", name));
}

Outcome<std::int64_t> Call::number(std::string_view name, std::int64_t usual, std::int64_t low,
                                   std::int64_t high) const {
  const auto text = parameter(name);
  return text ? whole_number(name, *text, low, high) : usual;
}

Outcome<std::int64_t> Call::partition_argument(std::size_t index) const {
  return whole_number("partition", arguments[index], 0, INT32_MAX);
}

Outcome<bool> Call::flag(std::string_view name) const {
  const std::string text = parameter(name).value_or("false");
  if (text == "true" || text == "false") return text == "true";
  return refuse(Code::kBadRequest, fmt::format("\"{}\" must be true or false, not '{}'.", name, text));
}

json::object Call::problem_json(const Problem& problem) const {
  return gateway::problem_json(in_library_terms(problem, request.field("user-agent").value_or("")));
}

bool Call::accepts(std::string_view media_type) const {
  return request.field("accept").value_or("").contains(media_type);
}

std::string Call::media_type() const {
  const std::string_view field = request.field("content-type").value_or("");
  std::string type(field.substr(0, field.find_first_of("; ")));
  for (char& c : type) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  return type;
}

bool Call::is_https() const {
  return request.is_encrypted || forwarded(request, "x-forwarded-proto") == "https";
}

std::string Call::base_url() const {
  const std::string_view host =
      forwarded(request, "x-forwarded-host").value_or(request.field("host").value_or("localhost"));
  std::string_view prefix = forwarded(request, "x-forwarded-prefix").value_or("");
  if (prefix.ends_with('/')) prefix.remove_suffix(1);
  return fmt::format("{}://{}{}", is_https() ? "https" : "http", host, prefix);
}

bool Call::may_wait() const {
  const std::size_t requests_max = services.options.requests_max;
  return services.commons->requests <= requests_max - requests_max / 4;
}

Problem Call::too_many_waits() const {
  return refuse(
             Code::kUnavailable,
             fmt::format(
                 "This broker lets no further request wait for messages, because it is near its limit of {} "
                 "HTTP requests. Try again, or use another broker.",
                 services.options.requests_max))
      .error();
}

Outcome<Page> Page::of(const Call& call) {
  const auto skip = call.number("skip", 0, 0, INT32_MAX);
  const auto limit = call.number("limit", 100, 0, 500);
  if (!skip || !limit) return unexpected(skip ? limit.error() : skip.error());
  return Page{call.parameter("filter").value_or(""), *skip, *limit};
}

// ---- the body -------------------------------------------------------------------------------------------

Task<> Call::confirm_login() {
  if (login != nullptr) co_await services.logins.confirm(*login);
}

Task<> Call::work_on_body(std::size_t bytes, std::function<Outcome<>()> work) {
  constexpr std::size_t kAsideBytesMin = 64U << 10;  // less work takes about as long as waking a thread
  if (bytes < kAsideBytesMin || !services.options.run_aside) {
    co_await work();
    co_return;
  }
  names_met_aside_.emplace();
  const Task<> working = coro::aside(services.loop.executor, services.options.run_aside, std::move(work));
  Outcome<> outcome = co_await attempt(working);
  const auto met = std::exchange(names_met_aside_, std::nullopt);
  for (const auto& [name, kind] : *met) note_unknown_name(kind, name);
  co_await std::move(outcome);
}

void Call::note_unknown_name(std::string_view kind, std::string_view name) {
  constexpr std::size_t kLoggedNamesMax = 100;  // further unknown names get no line
  if (names_met_aside_) {
    if (names_met_aside_->size() < kLoggedNamesMax) names_met_aside_->emplace(name, kind);
    return;
  }
  if (services.unknown_names.size() >= kLoggedNamesMax || !services.unknown_names.emplace(name).second)
    return;
  log(LogLevel::kWarning, "The {} \"{}\" of {} {} is unknown and has no effect. It came from {}.", kind,
      printable(name), request.method, printable(request.path), request.remote);
}

Task<http::BodyPiece> Call::body_piece() {
  http::BodyPiece piece = co_await body_.piece();
  co_await confirm_login();
  co_return piece;
}

Task<std::string> Call::body(std::size_t bytes_max) {
  const Slice text = co_await body_.whole(bytes_max);
  co_await hold_for_all_values(text);
  co_return std::string(text.text());
}

Task<> Call::hold_for_all_values(Slice text) {
  co_await body_.hold_for_all_values(text);
  if (!text.empty()) co_await confirm_login();
}

Task<std::size_t> Call::hold_for_likely_values(Slice text) {
  const std::size_t values = co_await body_.hold_for_likely_values(std::move(text));
  if (values > 0) co_await confirm_login();
  co_return values;
}

Task<json::value> Call::json_body(std::optional<std::string_view> known, std::size_t bytes_max) {
  return read_object(known, bytes_max, {});
}

Task<json::value> Call::read_object(std::optional<std::string_view> known, std::size_t bytes_max,
                                    std::string_view long_field) {
  if (request.body_bytes == 0u) co_return json::object();
  const std::string text = co_await body(bytes_max);
  if (text.empty()) co_return json::object();
  auto parsed = records::parse_json(text);
  if (!parsed) co_await check_body(parsed.error());
  if (!parsed->is_object()) co_await check_body("it must be a JSON object");
  for (const auto& field : parsed->get_object())
    if (long_field.empty() || field.key() != long_field)
      co_await check_text_sizes(field.key(), field.value());
  for (const auto& field : parsed->get_object()) co_await check_name("field", field.key(), known);
  co_return std::move(*parsed);
}

Outcome<> check_body(const std::string& error, Code code) {
  if (error.empty()) return {};
  return refuse(code, fmt::format("The body is wrong: {}.", error));
}

Task<> Call::hold_for_answer(std::size_t bytes) {
  return answer_hold_.grow_to(std::min(bytes, services.options.memory_bytes));
}

Task<> Call::answer(http::Response& response) {
  body_.release();
  if (response.body.size() <= kSmallAnswerBytes || request.is_head()) co_return exchange(std::move(response));
  exchange.begin_stream(response);
  const Task<> writing = send(Slice::copy_of(std::exchange(response.body, {})), 0);
  co_await writing;
  exchange.end_stream();
}

// ---- streams --------------------------------------------------------------------------------------------

void Call::begin_stream(std::string content_type) {
  http::Response head;
  head.content_type = std::move(content_type);
  head.fields.emplace_back("X-Accel-Buffering", "no");  // nginx passes each piece on at once
  is_streaming_ = true;
  exchange.begin_stream(head);
}

Task<bool> Call::sent() {
  Future<bool> taken(services.loop.executor);
  exchange.when_sent(taken.setter());
  return wait_for(std::move(taken));
}

// The answer to a streamed body only reports on it, so the client gets that also after the end of its login.
Task<> Call::write(Slice piece, std::size_t unsent_max) {
  body_.end_work();
  if (request.method == "GET") co_await confirm_login();
  const Task<> sending = send(std::move(piece), unsent_max);
  co_await sending;
}

Task<> Call::send(Slice piece, std::size_t unsent_max) {
  exchange.write(piece);
  count_answer(exchange.unsent_bytes());
  if (services.answers.is_overdrawn()) unsent_max = std::min(unsent_max, kSmallAnswerBytes);
  if (exchange.unsent_bytes() <= unsent_max) co_return;
  const bool is_open = co_await sent();
  count_answer(0);
  if (!is_open) co_await refuse(Code::kBodyLate, "The client does not take the answer.");
}

}  // namespace kontiki::gateway
