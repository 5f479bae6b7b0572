#include "gateway/gateway.h"

#include "base/log.h"
#include "base/printable.h"
#include "base/rate_limit.h"
#include "base/utf8.h"
#include "gateway/admin/handlers.h"
#include "gateway/admin/history.h"
#include "gateway/calls/access.h"
#include "gateway/calls/names.h"
#include "gateway/console_files.h"
#include "gateway/messages/handlers.h"
#include "gateway/schemas/registry_calls.h"
#include "gateway/sqs/front.h"
#include "sasl/bearer.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <unordered_map>
#include <utility>
#include <vector>

namespace kontiki::gateway {
namespace {

constexpr std::size_t kLoggedBytesMax = 2000;
constexpr std::int64_t kStopUs = 3 * kSecondUs;
constexpr std::int64_t kLastAnswersUs = 20 * kSecondUs;  // Kubernetes kills after 30 s by default

Answer answer_to(const Call& call, const Problem& problem) {
  if (sqs::is_request(call.request)) return sqs::refusal(call, problem);
  Answer answer(call.problem_json(problem), static_cast<http::Status>(problem.status()));
  // The console has its own form, and the browser must not show its dialog.
  if (problem.code == Code::kNotLoggedIn && call.services.options.check_token &&
      sasl::bearer_token(call.request.field("authorization").value_or("")))
    answer.response.fields.emplace_back("WWW-Authenticate",
                                        R"(Bearer realm="Kontiki", error="invalid_token")");
  else if (problem.code == Code::kNotLoggedIn && !call.request.field("x-kontiki-token"))
    answer.response.fields.emplace_back("WWW-Authenticate", R"(Basic realm="Kontiki", charset="UTF-8")");
  answer.say_when_to_retry(problem);
  return answer;
}

void log_change(const Call& call, const Outcome<Answer>& outcome) {
  const http::Request& request = call.request;
  const std::string& user = call.client->identity().user;
  const std::string_view query =
      sqs::is_request(request) ? "" : std::string_view(request.query);  // may be signed
  const std::string_view details =
      std::string_view(call.change).substr(call.change.starts_with(' ') ? 1 : 0, kLoggedBytesMax);
  log(LogLevel::kInfo, "HTTP change by {} from {}: {} {}{}{}{}{}: {}",
      user.empty() ? "a client without a login" : fmt::format("user \"{}\"", printable(user)), request.remote,
      request.method, request.path, query.empty() ? "" : "?", query, details.empty() ? "" : " ",
      printable(details), outcome ? "done" : printable(short_text(outcome.error().message, kLoggedBytesMax)));
}

// The last line of a stream says why it ends early.
Slice last_line(const Call& call, const Problem& problem) {
  const std::string text = json_text(call.problem_json(problem));
  return Slice::copy_of(call.accepts("text/event-stream") ? fmt::format("event: error\ndata: {}\n\n", text)
                                                          : text + "\n");
}

// An EventSource connects again when a stream ends, but never after another status than 200.
bool is_outage_of_events(const Call& call, const Route* route, const Outcome<Answer>& outcome) {
  return !outcome && outcome.error().code == Code::kUnavailable && route != nullptr && route->has_events &&
         call.accepts("text/event-stream");
}

// With these, the console shows why a broker does not get ready.
bool is_served_during_start(const Route& route) {
  return route.effect == Effect::kPublic || route.path == "/api/cluster" || route.path == "/api/history";
}

}  // namespace

class Gateway::Parts {
 public:
  Parts(env::Executor& executor, const env::Clock& clock, env::Network& peers, Options options,
        http::Serve others)
      : services_(executor, clock, peers, std::move(options)), others_(std::move(others)) {
    add_console_routes(routes_);
    add_produce_routes(routes_);
    add_v3_produce_route(routes_);
    add_proxy_topic_routes(routes_);
    stop_consumers_ = add_consumer_routes(routes_, services_);
    add_stream_route(routes_, services_);
    add_search_route(routes_);
    add_adding_route(routes_);
    add_waiting_route(routes_);
    add_step_route(routes_);
    add_call_route(routes_);
    add_queue_routes(routes_, takers_);
    add_schema_id_routes(routes_);
    add_cluster_routes(routes_, history_);
    add_topic_routes(routes_);
    add_group_routes(routes_, history_);
    add_subscription_route(routes_);
    add_queue_history_route(routes_, history_);
    add_schedule_routes(routes_);
    add_security_routes(routes_);
    add_client_routes(routes_);
    add_mirror_routes(routes_);
    add_queue_admin_routes(routes_);
    add_named_queue_routes(routes_);
    add_ensure_routes(routes_);
    add_job_routes(routes_);
    add_batch_routes(routes_);
    add_subject_routes(routes_);
    add_schema_setting_routes(routes_);
    services_.logins.when_ended([this] { services_.loop.executor.post([this] { end_without_login(); }); });
  }

  void open(broker::Broker& broker) {
    services_.loop.executor.post([this, &broker] {
      services_.broker.open(broker);
      if (services_.options.job_threads > 0) return;
      history_.begin(broker);
      sqs_.begin();
      services_.questions.begin();
    });
  }

  void stop(const http::Server& server, env::Task done) {
    services_.loop.executor.post([this, &server, done = std::move(done)]() mutable {
      stopping_ = stop_in_time(server);
      stopping_.when_done(std::move(done));
    });
  }

  void serve(const http::Request& request, http::Exchange exchange) {
    Routes::Found found = routes_.find(request);
    // Programs get the list of the operator's pages at /, and so do browsers if the console is off.
    const bool wants_console =
        found.route != nullptr && request.field("accept").value_or("").contains("text/html");
    const bool is_sqs = sqs::is_request(request);
    if (!is_sqs && (found.allowed.empty() ||
                    (request.path == "/" && !(wants_console && access_.check_offered(request)))))
      return others_(request, std::move(exchange));
    const std::uint64_t number = next_call_++;
    Running& running = running_.try_emplace(number, services_, request, std::move(exchange)).first->second;
    running.call.arguments = std::move(found.arguments);
    running.route = is_sqs ? &running.route_of_sqs : found.route;
    running.allowed = std::move(found.allowed);
    running.task = run(running, number);
    running.task.when_done([this, number] { end_later(number); });
  }

 private:
  struct Running {
    Running(Services& services, const http::Request& request, http::Exchange exchange)
        : call(services, request, std::move(exchange)) {
      ++services.commons->requests;
    }
    ~Running() { --call.services.commons->requests; }
    // A take, or the poll of a v2 consumer.
    bool hands_out_messages() const {
      return route != nullptr && route->effect == Effect::kMessages && route->ends_with_client;
    }

    Call call;
    const Route* route = nullptr;
    Route route_of_sqs = {};  // its call is known only from its body
    std::string allowed;
    bool is_handled = false;
    Task<> task;
  };

  Task<> stop_in_time(const http::Server& server) {
    const std::int64_t since_us = services_.loop.now_us();
    const std::uint64_t first_refused = next_call_;
    const Task<> leaving = stop_consumers_();
    takers_.stop();
    const auto owes_answer = [&](const auto& one) {
      return one.first < first_refused && one.second.hands_out_messages();
    };
    const std::function<bool()> have_ended = [&] {
      return leaving.is_done() && !takers_.has_lost_takes() && std::ranges::none_of(running_, owes_answer);
    };
    co_await poll_until(have_ended, since_us + kStopUs);

    std::vector<http::Exchange> last = server.unsent_answers();
    for (const auto& one : running_)
      if (owes_answer(one)) last.push_back(one.second.call.exchange);
    const std::function<bool()> are_sent = [&] {
      return std::ranges::none_of(last, &http::Exchange::is_answering);
    };
    co_await poll_until(are_sent, since_us + kLastAnswersUs);
    for (auto& [number, running] : running_)
      if (!running.is_handled && running.route != nullptr && running.route->has_events)
        cancel(running, number, kafka_client::stopping().error());
    co_await services_.loop.pause(0);  // the last lines of these streams leave
    const Task<> saving = history_.stop();
    const std::function<bool()> is_saved = [&] { return saving.is_done(); };
    co_await poll_until(is_saved, services_.loop.now_us() + kStopUs);

    const auto is_unfinished = [&](const auto& one) { return owes_answer(one) && !one.second.is_handled; };
    if (takers_.has_lost_takes() || std::ranges::any_of(running_, is_unfinished))
      log(LogLevel::kWarning,
          "Some takes did not end in time. Their jobs stay locked until their locks end.");
    if (!leaving.is_done())
      log(LogLevel::kWarning, "Some HTTP consumers could not leave their groups in time.");
    if (!are_sent()) log(LogLevel::kWarning, "Some HTTP clients did not read their answers in time.");
  }

  Task<> poll_until(const std::function<bool()>& holds, std::int64_t deadline_us) {
    while (!holds() && services_.loop.now_us() < deadline_us)
      co_await services_.loop.pause(5 * kMillisecondUs);
  }

  void end_later(std::uint64_t number) {
    services_.loop.executor.post([this, number] { running_.erase(number); });
  }

  // Cancels the requests that read or wait. A write ends before the next piece of its body, and gets its answer.
  void end_without_login() {
    for (auto& [number, running] : running_) {
      Call& call = running.call;
      if (running.is_handled || call.login == nullptr || !call.login->is_ended) continue;
      call.refuse_body(login_ended());
      if (running.route->effect != Effect::kReads && !running.route->ends_with_client) continue;
      cancel(running, number, login_ended());
    }
  }

  void cancel(Running& running, std::uint64_t number, Problem problem) {
    running.task = {};
    running.task = conclude(running, unexpected(std::move(problem)));
    running.task.when_done([this, number] { end_later(number); });
  }

  Task<Answer> handle_sqs(Running& running, std::uint64_t number) {
    sqs::Request request = co_await sqs_.admit(running.call);
    running.route_of_sqs.effect = request.action->effect;
    running.route_of_sqs.ends_with_client = request.action->waits;
    if (request.action->waits) running.call.exchange.when_gone([this, number] { end_later(number); });
    co_return co_await sqs::Front::answer(request);
  }

  Task<Answer> handle(Running& running, std::uint64_t number) {
    Call& call = running.call;
    const Route* route = running.route;
    co_await access_.check_offered(call.request);
    if (route == nullptr)
      co_await refuse(Code::kWrongMethod, fmt::format("This path takes {}.", running.allowed));
    if (!services_.broker.is_open())
      co_await refuse(Code::kUnavailable, "This broker is reading its logs. Try again.");
    if (services_.commons->requests > services_.options.requests_max)
      co_await refuse(
          Code::kUnavailable,
          fmt::format("This broker serves {} HTTP requests at once. Try again, or use another broker.",
                      services_.options.requests_max));
    if (!services_.broker.has_started() && !is_served_during_start(*route))
      co_await services_.broker.await_start();
    if (route == &running.route_of_sqs) co_return co_await handle_sqs(running, number);
    co_await access_.admit(call, route->effect);
    co_await call.read_query(route->parameters);
    if (route->ends_with_client && route->parameters)
      call.fields = co_await call.json_body(route->fields, call.body_bytes_max());
    else if (route->ends_with_client || route->method == "DELETE")
      co_await check_needless_body(call);
    if (route->ends_with_client) call.exchange.when_gone([this, number] { end_later(number); });
    co_return co_await route->handler(call);
  }

  Task<> run(Running& running, std::uint64_t number) {
    Task<Answer> handling = handle(running, number);
    Outcome<Answer> outcome = co_await attempt(handling);
    handling = {};
    const Task<> concluding = conclude(running, std::move(outcome));
    co_await concluding;
  }

  // The gateway's own bounds have no error of Kafka's behind them.
  void log_if_turned_away(const Call& call, const Problem& problem) {
    const bool is_bound = problem.code == Code::kTooMany ||
                          (problem.code == Code::kUnavailable && problem.error == kafka::ErrorCode::kNone);
    if (is_bound && refusals_.allows(services_.loop.now_us()))
      log(LogLevel::kWarning, "This broker has turned the HTTP client {} away: {}", call.request.remote,
          problem.message);
  }

  Task<> conclude(Running& running, Outcome<Answer> outcome) {
    running.is_handled = true;
    Call& call = running.call;
    if (!outcome) log_if_turned_away(call, outcome.error());
    if (call.client != nullptr && running.route->effect == Effect::kChanges && !call.is_dry_run) {
      log_change(call, outcome);
      co_await services_.logins.refresh();  // the change may have ended some
    }
    if (!call.is_streaming() && is_outage_of_events(call, running.route, outcome))
      call.begin_stream("text/event-stream");
    if (call.is_streaming()) {
      if (!outcome) call.exchange.write(last_line(call, outcome.error()));
      call.exchange.end_stream();
      co_return;
    }
    Answer answer = outcome ? std::move(*outcome) : answer_to(call, outcome.error());
    if (running.route == nullptr) answer.response.fields.emplace_back("Allow", running.allowed);
    // A load balancer leaves open connections alone, but gives the next one to a broker that is ready.
    if (answer.response.status == http::Status::kUnavailable) call.exchange.close_after_answer();
    co_await call.answer(answer.response);
  }

  Services services_;
  const http::Serve others_;
  kafka_client::Takers takers_{services_.loop};
  Routes routes_;
  Access access_{services_, routes_};
  History history_{services_};
  sqs::Front sqs_{services_, access_, takers_};
  StopConsumers stop_consumers_;
  Task<> stopping_;
  RateLimit refusals_{10'000'000, 5};  // lines of the log
  std::uint64_t next_call_ = 1;
  std::unordered_map<std::uint64_t, Running> running_;
};

Gateway::Gateway(env::Executor& executor, const env::Clock& clock, env::Network& peers, Options options,
                 http::Serve others)
    : parts_(std::make_unique<Parts>(executor, clock, peers, std::move(options), std::move(others))) {}

Gateway::~Gateway() = default;

void Gateway::open(broker::Broker& broker) {
  parts_->open(broker);
}

void Gateway::stop(const http::Server& server, env::Task done) {
  parts_->stop(server, std::move(done));
}

void Gateway::serve(const http::Request& request, http::Exchange exchange) {
  parts_->serve(request, std::move(exchange));
}

}  // namespace kontiki::gateway
