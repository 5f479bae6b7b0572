// Call: one request of the HTTP API, as its handler sees it. Owned by the Gateway; it outlives the handler's Task.
#pragma once

#include "coro/budget.h"
#include "gateway/calls/body.h"
#include "gateway/calls/json_text.h"
#include "gateway/calls/logins.h"
#include "gateway/calls/options.h"
#include "gateway/calls/questions.h"
#include "gateway/cluster/clients.h"
#include "http/exchange.h"
#include "records/json_fields.h"

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace kontiki::gateway {

using records::JsonFields;
using records::number_json;

// The parts of a gateway that all its handlers use.
struct Services {
  Services(env::Executor& executor, const env::Clock& clock, env::Network& peers, Options its_options);

  const Options options;
  const std::shared_ptr<Commons> commons = options.commons ? options.commons : std::make_shared<Commons>();
  const Loop loop;
  LocalBroker broker;
  Questions questions;
  Logins logins;
  BodyMemory bodies;
  Budget answers;
  Clients clients;
  std::set<std::string, std::less<>> unknown_names;  // that the log has named; see names.h
};

struct Answer {
  Answer(const json::value& value, http::Status status = http::Status::kOk);
  explicit Answer(http::Response its_response) : response(std::move(its_response)) {}
  static Answer of_text(std::string json_text);
  static Answer no_content();
  // Adds Retry-After if a later request may succeed.
  void say_when_to_retry(const Problem& problem);

  http::Response response;
};
json::object problem_json(const Problem& problem);
// Calls `visit` for each part of `text` between two `separator`s.
void for_each_part(std::string_view text, char separator, const std::function<void(std::string_view)>& visit);
// Calls `visit` for each cookie whose name begins with `prefix`, with the rest of NAME=VALUE.
void for_each_cookie(const http::Request& request, std::string_view prefix,
                     const std::function<void(std::string_view)>& visit);
// Decodes %XX. None if an escape is wrong.
std::optional<std::string> url_decoded(std::string_view text);
std::string url_encoded(std::string_view text);
// 30 hexadecimal digits that nobody can guess.
std::string random_token();

class Call {
 public:
  static constexpr std::size_t kPlainBodyBytesMax = 1u << 20;

  Call(Services& its_services, http::Request its_request, http::Exchange its_exchange);

  Services& services;
  const http::Request request;
  const http::Exchange exchange;
  std::vector<std::string> arguments;  // the parts of the path that stand for {} in the route
  ClientRef client;                    // null for routes that need no login
  LoginRef login;                      // null without a user
  std::string change;                  // details for the log's line about this request
  bool is_dry_run = false;             // then the log has no line
  json::value fields;                  // the body, if the route has `fields`

  // `known`: the names that the route takes, with blanks between them; none: any. Each route takes kLibraryParameter.
  Outcome<> read_query(std::optional<std::string_view> known);
  std::optional<std::string> parameter(std::string_view name) const;
  const std::map<std::string, std::string, std::less<>>& parameters() const { return parameters_; }
  Outcome<std::string> required(std::string_view name) const;
  Outcome<std::int64_t> number(std::string_view name, std::int64_t usual, std::int64_t low,
                               std::int64_t high) const;
  Outcome<std::int64_t> partition_argument(std::size_t index) const;
  Outcome<bool> flag(std::string_view name) const;
  json::object problem_json(const Problem& problem) const;  // in the words of the client's library
  bool accepts(std::string_view media_type) const;          // the header names it
  std::string media_type() const;  // of the body, in small letters and without parameters
  bool is_https() const;           // for the client, which may be behind a proxy
  // "http://host:port/prefix", as the client reaches this port. Every URL in an answer begins with it.
  std::string base_url() const;

  // Requests that wait for messages leave a quarter of the broker's requests to adds, verdicts and all others.
  bool may_wait() const;
  // Sets the wait to 0 if the request may not wait. If it then finds nothing, an empty answer would make its client spin.
  bool cuts_wait(std::int64_t& wait_ms) const { return !may_wait() && std::exchange(wait_ms, 0) > 0; }
  Problem too_many_waits() const;

  // The functions that read the body fail once the login has ended, and so does write() of a GET.
  std::size_t body_bytes_max() const { return services.bodies.body_bytes_max; }
  Task<http::BodyPiece> body_piece();
  // Counts memory for so many bytes of the body, until the next piece is read or written.
  Task<> hold_for_body(std::size_t bytes) { return body_.hold_for(bytes); }
  Task<std::string> body(std::size_t bytes_max = SIZE_MAX);
  // The steps of body(), which Body explains. The last two fail once the login has ended.
  Task<Slice> uncounted_body() { return body_.whole(SIZE_MAX); }
  Task<> hold_for_all_values(Slice text);
  Task<std::size_t> hold_for_likely_values(Slice text);
  // Frees `fields` and the body's memory before a long wait.
  void release_body() {
    fields = nullptr;
    body_.release();
  }
  void refuse_body(Problem problem) { body_.refuse_rest(std::move(problem)); }
  // An object, with only the `known` fields. A body without bytes is an empty one.
  Task<json::value> json_body(std::optional<std::string_view> known,
                              std::size_t bytes_max = kPlainBodyBytesMax);
  // The same, but the caller bounds the field "value", which travels as bytes.
  Task<json::value> json_body_with_value(std::string_view known) {
    return read_object(known, body_bytes_max(), "value");
  }
  // Runs the work on so many bytes of the body, on another thread if they are many. Of the Call it may use `request`,
  // the clock and the functions of names.h.
  Task<> work_on_body(std::size_t bytes, std::function<Outcome<>()> work);
  // The log names it once. `kind` is "field" or "parameter", as a literal.
  void note_unknown_name(std::string_view kind, std::string_view name);
  // Waits for room in the budget of answers.
  Task<> hold_for_answer(std::size_t bytes);
  void count_answer(std::size_t bytes) { answer_hold_.resize(bytes); }

  // A large answer counts against the budget until the client has taken it.
  Task<> answer(http::Response& response);

  void begin_stream(std::string content_type);
  bool is_streaming() const { return is_streaming_; }
  // Writes to the stream, and waits for the client if it has more than `unsent_max` bytes to take.
  Task<> write(Slice piece, std::size_t unsent_max);

 private:
  Task<bool> sent();  // false: the client is gone
  Task<> send(Slice piece, std::size_t unsent_max);
  Task<> confirm_login();
  Task<json::value> read_object(std::optional<std::string_view> known, std::size_t bytes_max,
                                std::string_view long_field);

  std::map<std::string, std::string, std::less<>> parameters_;
  Body body_;
  Budget::Hold answer_hold_;
  bool is_streaming_ = false;
  // Set while another thread works on the body: the kinds of the unknown names that it has met.
  std::optional<std::map<std::string, std::string_view>> names_met_aside_;
};

// kBadRequest, if JsonFields has left an `error`.
Outcome<> check_body(const std::string& error, Code code = Code::kBadRequest);

// The part of a list that `filter`, `skip` and `limit` ask for.
struct Page {
  static constexpr std::string_view kParameters = "filter skip limit";
  static Outcome<Page> of(const Call& call);
  bool matches(std::string_view name) const { return name.contains(filter); }
  // Counts one item, and says whether it is on the page.
  bool takes_next() { return ++total > skip && total <= skip + limit; }

  std::string filter;
  std::int64_t skip = 0;
  std::int64_t limit = 0;
  std::int64_t total = 0;
};

}  // namespace kontiki::gateway
