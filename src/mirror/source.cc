#include "mirror/source.h"

#include "metadata/lineage.h"
#include "sasl/jwt.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <utility>

namespace kontiki::mirror {
namespace {

constexpr std::int64_t kSourcePatienceUs = 5 * kSecondUs;
constexpr std::int64_t kSweepUs = 30 * kSecondUs;
constexpr const char* kReplaceSettings = "`kontiki mirror alter --from-config` replaces the settings.";

}  // namespace

// An address that the source advertises may lead to another cluster, even to this one.
class Source::VerifyingDialer : public kafka_client::NetworkDialer {
 public:
  VerifyingDialer(Source& source, NetworkDialer::Options its_options)
      : NetworkDialer(source.home_.loop, source.home_.sources, std::move(its_options)), source_(source) {}

  Task<std::unique_ptr<kafka_client::Link>> dial(std::int32_t node) override {
    auto link = co_await NetworkDialer::dial(node);
    ++source_.connections_;
    const kafka::MetadataRequest no_topics;
    const auto asking = link->call(no_topics);
    auto answer = co_await attempt(asking);
    if (!answer && node == kafka_client::kAnyBroker) change_home();
    const kafka::MetadataResponse response = co_await std::move(answer);
    co_await source_.check_identity(response, node);
    co_return link;
  }

 private:
  Source& source_;
};

Source::Source(Home& home, const metadata::Mirror& mirror)
    : home_(home), from_(mirror.from), cluster_id_(mirror.source_cluster_id) {
  kafka_client::NetworkDialer::Options options{
      .first = kafka_client::parse_brokers(from_), .client_id = "kontiki-mirror", .has_resting_loop = false};
  if (const auto opened = open(mirror.secret, options); !opened) unusable_ = opened.error();
  auto dialer = std::make_unique<VerifyingDialer>(*this, std::move(options));
  dialer_ = dialer.get();
  client_.emplace(home.loop, std::move(dialer), answers_, kSourcePatienceUs);
}

Outcome<> Source::open(const std::string& secret, kafka_client::NetworkDialer::Options& into) {
  if (into.first.empty()) return refuse(Code::kBadRequest, "The source must be HOST:PORT,....");
  auto access = kafka_client::source_access_in(secret);
  if (!access) return unexpected(access.error());
  if ((access->tls && !home_.options.open_encryption) || (access->provider && !home_.options.ask_provider))
    return refuse(Code::kTurnedOff, "This broker has neither TLS nor tokens for mirrors.");
  if (access->tls) {
    auto encrypt = home_.options.open_encryption(*access->tls);
    if (!encrypt) return refuse(Code::kBadRequest, fmt::format("The broker {}.", encrypt.error()));
    into.encrypt = std::move(*encrypt);
  }
  into.login = std::move(access->login);
  if (!access->provider) return {};
  into.login->token = [this] { return token_; };
  awaits_token_ = true;
  renewing_ = keep_token(std::move(*access->provider));
  return {};
}

// Connections log in again after four fifths of the time that their token has left, so the next one is there by then.
Task<> Source::keep_token(kafka_client::ProviderLogin provider) {
  constexpr std::int64_t kRestMsMax = 86'400'000;
  std::string fresh;
  const std::function<Outcome<>()> ask = [&fresh, &provider, this]() -> Outcome<> {
    auto issued = home_.options.ask_provider(provider);
    if (!issued) return refuse(Code::kNotLoggedIn, fmt::format("The broker {}.", issued.error()));
    fresh = std::move(*issued);
    return {};
  };
  while (true) {
    const Task<> asking = coro::aside(home_.loop.executor, home_.options.run_aside, ask);
    const Outcome<> asked = co_await attempt(asking);
    if (asked) token_ = fresh;
    const std::int64_t rest_ms = sasl::unchecked_expiry_ms(token_).value_or(0) - home_.loop.clock.wall_ms();
    unusable_.reset();
    if (!asked && rest_ms <= 0) unusable_ = asked.error();
    awaits_token_ = false;
    token_came_.notify();
    const std::int64_t pause_ms = std::min(rest_ms, kRestMsMax) / (asked ? 2 : 8);
    co_await home_.loop.pause(std::max(pause_ms * kMillisecondUs, (asked ? 1 : 3) * kSecondUs));
  }
}

Task<kafka::MetadataResponse> Source::survey(kafka::MetadataRequest request, std::string cluster_id) {
  while (awaits_token_) co_await token_came_.wait();
  if (unusable_) co_await unexpected(*unusable_);
  if (home_.loop.now_us() - swept_us_ > kSweepUs) {
    swept_us_ = home_.loop.now_us();
    client_->sweep();
    home_.client().sweep();
  }
  request.allow_auto_topic_creation = false;
  cluster_id_ = std::move(cluster_id);
  auto response = co_await client_->ask_metadata(request);
  Outcome<> identity = check_identity(response, kafka_client::kAnyBroker);
  if (!identity) client_->close_idle_links();
  co_await std::move(identity);
  co_return response;
}

Outcome<> Source::check_identity(const kafka::MetadataResponse& response, std::int32_t node) {
  const std::string found = response.cluster_id.value_or("");
  if (found.empty()) return check(ErrorCode::kLeaderNotAvailable, "use a source that tells no cluster id");
  if (cluster_id_.empty()) cluster_id_ = found;
  if (found == cluster_id_ || metadata::is_recovered_from(found, cluster_id_)) return {};
  if (node == kafka_client::kAnyBroker) dialer_->change_home();
  std::string text = fmt::format(
      "The cluster at {} has the id {}, but the copies come from {}. Start that cluster, "
      "or give its address with `kontiki mirror alter --from`.",
      from_, found, cluster_id_);
  for (const auto& broker : dialer_->brokers())
    if (broker.id == node)
      text = fmt::format(
          "The source {} advertises its broker {} at {}, but the cluster there has the id {} and not {}. "
          "Let the source advertise addresses that lead to it from these brokers.",
          from_, node, broker.address, found, cluster_id_);
  return unexpected(Problem(Code::kConflict, std::move(text), ErrorCode::kInconsistentClusterId));
}

Trouble Source::trouble_of(const Problem& problem) const {
  if (problem.error == ErrorCode::kInconsistentClusterId) return {states::kWrongCluster, problem.message};
  if (problem.code == Code::kNotLoggedIn) return {states::kLoginRefused, problem.message};
  if (problem.code == Code::kForbidden)
    return {states::kDenied, problem.message + " Give the mirror's user this right at the source."};
  if (!kafka_client::is_unanswered(problem)) return {states::kFailing, problem.message};
  using enum kafka_client::Trouble::Kind;
  kafka_client::Trouble cause =
      dialer_->trouble().value_or(kafka_client::Trouble{kCloses, "Connection closed, or timed out"});
  const bool is_of_this_problem = cause.text == problem.message;
  if (cause.text.ends_with('.')) cause.text.pop_back();
  if (is_of_this_problem && (cause.kind == kLogin || cause.kind == kHandshake))
    return {states::kLoginRefused,
            fmt::format("The source {} refuses the connection: {}. {}", from_, cause.text,
                        cluster_id_.empty() ? "Correct the file of --from-config." : kReplaceSettings)};
  return {
      states::kSourceAway,
      fmt::format("A broker of the source {} does not answer: {}.{}", from_, cause.text,
                  cause.kind == kCloses
                      ? " If it wants TLS or a login, give --from-config a file with its security.protocol."
                      : "")};
}

}  // namespace kontiki::mirror
