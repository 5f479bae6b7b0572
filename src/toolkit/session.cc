#include "toolkit/session.h"

#include "base/without_password.h"
#include "cli/suggestion.h"
#include "toolkit/client_config.h"
#include "toolkit/progress.h"
#include "toolkit/token_source.h"

#include <fmt/format.h>

#include <utility>

namespace kontiki::toolkit {
namespace {

constexpr std::int64_t kSessionPatienceUs = 15 * coro::kSecondUs;  // longer than an election

// None if the client does not log in.
Outcome<std::optional<kafka_client::Credentials>> login_of(const ClientConfig& config) {
  if (!config.logs_in) return std::nullopt;
  kafka_client::Credentials login = config.login;
  if (config.needs_token()) {
    const auto source = TokenSource::open(config.token);
    if (!source) return unexpected(source.error());
    login.token = [tokens = *source] { return tokens->token(); };
  } else if (!config.names_mechanism || login.user.empty() || login.password.empty()) {
    return failed(
        ExitCode::kUsage,
        "for a login, sasl.mechanism, sasl.username and sasl.password must be set in the client file");
  }
  return login;
}

coro::Task<> show_waiting(const coro::Loop& loop, std::FILE* err, std::string_view what) {
  Progress progress(err, "waiting to");
  while (!what.empty()) {
    co_await loop.pause(coro::kSecondUs);
    progress.say(what);
  }
}

}  // namespace

Outcome<std::unique_ptr<Session>> Session::open(const std::string& named, std::FILE* err) {
  return open(client_config(), named, err);
}

Outcome<std::unique_ptr<Session>> Session::open(const ClientConfig& config, const std::string& named,
                                                std::FILE* err) {
  const std::string& brokers = named.empty() ? config.brokers : named;
  std::unique_ptr<Session> session(new Session(brokers.empty() ? "localhost:9092" : brokers, err));
  // A file with a mistake fails every command, not only those that give it to librdkafka.
  if (const auto checked = library_settings(config); !checked)
    return failed(ExitCode::kUsage, checked.error());
  NetworkDialer::Options options{.first = kafka_client::parse_brokers(session->brokers_)};
  if (options.first.empty())
    return failed(ExitCode::kUsage, fmt::format("--brokers must be HOST:PORT,..., not '{}'",
                                                without_password(session->brokers_)));
  for (const auto& [key, value] : config.settings)
    if (key == "client.id") options.client_id = value.c_str();
  if (config.is_encrypted) {
    auto opened = posix::open_encryption(config.tls);
    if (!opened) return failed(ExitCode::kUsage, opened.error() + "; correct the client file");
    options.encrypt = std::move(*opened);
  }
  auto login = login_of(config);
  if (!login) return unexpected(login.error());
  options.login = std::move(*login);
  auto dialer = std::make_unique<NetworkDialer>(session->loop_, session->network_, std::move(options));
  session->dialer_ = dialer.get();
  session->client_ = std::make_shared<kafka_client::Client>(session->loop_, std::move(dialer),
                                                            session->answers_, kSessionPatienceUs);
  return session;
}

std::unique_ptr<Session> Session::through(const MakeDialer& make_dialer, std::FILE* err) {
  std::unique_ptr<Session> session(new Session("", err));
  session->client_ = std::make_shared<kafka_client::Client>(session->loop_, make_dialer(session->loop_),
                                                            session->answers_, kSessionPatienceUs);
  return session;
}

// It tries for a second even where nobody listens, because a script may have started the broker just now.
coro::Task<> Session::reach() {
  const std::int64_t since_us = loop_.now_us();
  const kafka::MetadataRequest request;
  while (true) {
    const auto asking = client_->ask_metadata(request);
    const auto answer = co_await attempt(asking);
    if (answer) co_return;
    const std::int64_t patience_us = dialer_->is_hopeless() ? coro::kSecondUs : kReachUs;
    co_await client_->before_next_try(answer.error(), since_us, patience_us);
  }
}

Outcome<std::unique_ptr<Session>> Session::connect(const std::string& brokers, std::FILE* err) {
  auto session = open(brokers, err);
  if (!session) return session;
  const auto reached = (*session)->wait((*session)->reach());
  if (!reached) return unexpected((*session)->without_metadata(reached.error(), "reach the cluster"));
  return session;
}

void Session::turn_until(const std::function<bool()>& is_over, std::string_view what) {
  const coro::Task<> showing = show_waiting(loop_, err_, what);
  executor_.run_until(is_over);
}

Outcome<bool> Session::is_kontiki() {
  return run(client_->is_kontiki(), "list the features of the cluster");
}

Outcome<void> Session::check_not_too_old() const {
  const auto trouble = dialer_->trouble();
  if (!trouble || trouble->kind != Trouble::Kind::kTooOld) return {};
  return unexpected(failure_of(coro::Problem(coro::Code::kConflict, trouble->text), {}));
}

// ---- topics ---------------------------------------------------------------------------------------------

Outcome<ClusterInfo> Session::cluster() {
  kafka::MetadataRequest request;
  request.topics.reset();
  auto step = [&] { return client_->ask_metadata(request); };
  const auto found = wait(client_->insist(step, kReachUs));
  if (!found) return unexpected(without_metadata(found.error(), "list the topics"));
  return info_of(*found);
}

Outcome<TopicInfo> Session::topic(const std::string& name) {
  auto step = [&] { return client_->current_topic(name); };
  const auto found = wait(client_->insist(step, kReachUs));
  if (found) return info_of(**found);
  if (found.error().code == coro::Code::kNoTopic) return unexpected(unknown_topic(name));
  return unexpected(without_metadata(found.error(), fmt::format("use topic '{}'", name)));
}

Failure Session::unknown_topic(const std::string& name) {
  std::vector<std::string> names;
  if (const auto all = wait(client_->all_topics()))
    for (const kafka_client::TopicRef& one : *all) names.push_back(one->name.value_or(""));
  return {ExitCode::kNotFound,
          fmt::format("topic '{0}' does not exist{1}; see `kontiki topic list`, or create it with "
                      "`kontiki topic create {0}`",
                      name, cli::did_you_mean(name, names))};
}

// ---- failures -------------------------------------------------------------------------------------------

Failure Session::failure(const coro::Problem& problem, std::string_view what, std::string_view doubt,
                         std::int64_t spent_us) {
  Failure told = failure_of(problem, what);
  if (!kafka_client::is_unanswered(problem)) return told;
  if (!doubt.empty())
    told.message = fmt::format("no broker answered; {}", doubt);
  else if (!what.empty() && spent_us >= kSessionPatienceUs)
    told.message = fmt::format("cannot {}: no broker has answered within {} s; see `kontiki cluster`", what,
                               kSessionPatienceUs / coro::kSecondUs);
  if (dialer_ == nullptr) return told;
  const auto trouble = dialer_->trouble();
  const std::string cause =
      trouble && trouble->kind >= Trouble::Kind::kHandshake && trouble->kind != Trouble::Kind::kCloses
          ? trouble->text
          : out_of_reach(dialer_->brokers());
  if (!cause.empty()) told.message += "; " + cause;
  return told;
}

Failure Session::without_metadata(const coro::Problem& problem, std::string_view what) {
  if (!kafka_client::is_unanswered(problem) || dialer_ == nullptr) return failure_of(problem, what);
  return unreachable(what, "Timed out", dialer_->brokers());
}

Failure Session::unreachable(std::string_view what, const std::string& cause,
                             const std::vector<BrokerInfo>& known) {
  const auto cannot = [&](const std::string& why, ExitCode code = ExitCode::kUnreachable) {
    return Failure{code, fmt::format("cannot {}: {}", what, why)};
  };
  const auto before = dialer_->trouble();
  // A broker answers a wrong password slowly, and counts it.
  if (!before || before->kind != Trouble::Kind::kLogin) static_cast<void>(wait(dialer_->probe()));
  const Trouble trouble = dialer_->trouble().value_or(Trouble{Trouble::Kind::kSilent, cause});
  if (trouble.kind == Trouble::Kind::kNoMajority) return cannot(trouble.text);
  if (trouble.kind == Trouble::Kind::kFull) return cannot(fmt::format("{}: {}", brokers_, trouble.text));
  if (trouble.kind == Trouble::Kind::kLogin)
    return cannot(trouble.text + " (see --client-config)", ExitCode::kRefused);
  if (trouble.kind == Trouble::Kind::kCloses && !client_config().settings.empty())
    return cannot(
        fmt::format("{} closes the connection at once; check the certificate and security.protocol "
                    "of the client configuration, and see the broker's log for the reason",
                    brokers_));
  if (trouble.kind == Trouble::Kind::kCloses)
    return cannot(
        fmt::format("{} closes the connection at once; if it requires TLS or a login, "
                    "give those settings with --client-config FILE; otherwise see the broker's log",
                    brokers_));
  if (trouble.kind == Trouble::Kind::kHandshake && trouble.text.contains("certificate verify failed"))
    return cannot(fmt::format(
        "{}: {}; ssl.ca.location of the client file must name the authority of the broker's certificate, "
        "and that certificate must name the host",
        brokers_, trouble.text));
  if (const std::string closed = out_of_reach(known); !closed.empty()) return cannot(closed);
  return cannot(
      fmt::format("no answer from {} ({}); check that a broker runs there and that this is its Kafka port, "
                  "or give --brokers HOST:PORT,...",
                  brokers_, trouble.text));
}

std::string Session::out_of_reach(const std::vector<BrokerInfo>& known) {
  return wait(dialer_->out_of_reach(known)).value_or("");
}

bool Session::nobody_listens() {
  return wait(dialer_->probe()) && dialer_->is_hopeless() &&
         dialer_->trouble()->kind == Trouble::Kind::kNobodyListens;
}

}  // namespace kontiki::toolkit
