#include "kafka_client/network_dialer.h"

#include "kafka/messages/api_versions.h"
#include "kafka/messages/describe_cluster.h"
#include "kafka/messages/metadata.h"
#include "metadata/levels.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cctype>
#include <sstream>
#include <utility>

namespace kontiki::kafka_client {
namespace {

constexpr std::int64_t kConnectUs = 5 * kSecondUs;
constexpr std::int64_t kHeadStartUs = 250 * kMillisecondUs;  // of each broker, before the next is dialled
constexpr std::int64_t kProbeUs = 2 * kSecondUs;
constexpr std::size_t kBrokersTried = 10;
constexpr GoneWatch::Pace kGonePace{.every_us = 400 * kMillisecondUs, .overdue_us = kSecondUs};

std::string network_error_text(env::NetworkError error) {
  std::string text = env::to_string(error);
  text.front() = static_cast<char>(std::toupper(text.front()));
  return text;
}

constexpr const char* kNoMajorityAdvice =
    "Start the stopped brokers: a broker whose data is damaged or new does not count. If all run, their logs "
    "name the damage or the failed connections. If their data is lost for good, see `kontiki recover --help`";

// A broker that turns clients away gives its reason to a few in a second, and closes the other connections.
bool is_told_to_few(const Trouble& trouble) {
  return trouble.kind == Trouble::Kind::kFull || trouble.kind == Trouble::Kind::kNoMajority;
}

Trouble trouble_of(const Problem& problem, const Link& link, const env::Address& address,
                   const std::string& tls_failure) {
  using enum Trouble::Kind;
  if (!tls_failure.empty()) return {kHandshake, "SSL handshake failed: " + tls_failure};
  if (problem.code == Code::kNotLoggedIn) return {kLogin, "SASL authentication error: " + problem.message};
  if (problem.error == kafka::ErrorCode::kThrottlingQuotaExceeded)
    return {kFull,
            "the broker takes no more connections: it has reached max.connections, max.connections.per.ip or "
            "its limit of open files; its log says which"};
  if (problem.error == kafka::ErrorCode::kLeaderNotAvailable)
    return {kNoMajority, fmt::format("{} runs, but has found no majority of the brokers since its start. {}",
                                     address.text(), kNoMajorityAdvice)};
  if (!is_unanswered(problem)) return {kHandshake, problem.message};
  return link.has_timed_out() ? Trouble{kSilent, "Timed out"} : Trouble{kCloses, "Connection closed"};
}

// A refused login may pass, too: the user may be added again, or get a new token.
unexpected<Problem> unanswered_for(const Trouble& trouble, std::int32_t node) {
  if (trouble.kind == Trouble::Kind::kTooOld) return refuse(Code::kConflict, trouble.text);
  auto failure = unanswered(node);
  if (trouble.kind == Trouble::Kind::kLogin || trouble.kind == Trouble::Kind::kHandshake)
    failure.error().message = trouble.text;
  return failure;
}

// The answer of negotiate() has no features. Kafka takes no second ApiVersions before the login.
Task<std::optional<std::uint32_t>> ask_kontiki_level(Link& link) {
  constexpr std::int16_t kFeaturesSince = 3;
  if (!link.serves(kafka::ApiKey::kApiVersions, kFeaturesSince)) co_return std::nullopt;
  const kafka::ApiVersionsRequest request{"kontiki", "1"};
  const auto response = co_await link.call(request);
  co_await check(response.error_code, "list the features of the cluster");
  co_return kontiki_level_in(response);
}

Trouble too_old(const env::Address& address, std::uint32_t level) {
  return {
      Trouble::Kind::kTooOld,
      fmt::format(
          "The cluster at {} has feature level {}, and this version of Kontiki needs level {} or higher. "
          "Upgrade all brokers of that cluster: stop them all and start them with this version, or upgrade them one by "
          "one to {}, without --feature-level. Until then, use the commands of its own version.",
          address.text(), level, metadata::kLevelMin, metadata::kReleaseBefore)};
}

}  // namespace

std::vector<env::Address> parse_brokers(const std::string& brokers) {
  std::string spaced = brokers;
  std::ranges::replace(spaced, ',', ' ');
  std::istringstream words(spaced);
  std::vector<env::Address> all;
  for (std::string word; words >> word;) {
    if (const std::size_t at = word.find("://"); at != word.npos) word.erase(0, at + 3);
    if (word.starts_with(':') && word.rfind(':') == 0) word.insert(0, "localhost");
    if (!word.contains(':') || word.ends_with(']')) word += ":9092";
    const auto address = env::parse_address(word);
    if (!address) return {};
    all.push_back(*address);
  }
  return all;
}

NetworkDialer::NetworkDialer(const Loop& loop, env::Network& network, Options options)
    : loop_(loop),
      network_(network),
      options_(std::move(options)),
      gone_watch_(loop, kGonePace, [this](Destinations overdue) { return find_gone(std::move(overdue)); }) {}

void NetworkDialer::learn(std::int32_t node, const env::Address& address) {
  addresses_[node] = address;
}

std::vector<BrokerInfo> NetworkDialer::brokers() const {
  std::vector<BrokerInfo> all;
  for (const auto& [id, address] : addresses_) all.push_back({id, address.text()});
  return all;
}

std::vector<env::Address> NetworkDialer::homes() const {
  std::vector<env::Address> all = options_.first;
  for (const auto& [id, address] : addresses_)
    if (std::ranges::count(options_.first, address) == 0) all.push_back(address);
  return all;
}

bool NetworkDialer::change_home() {
  ++home_;
  return homes().size() > 1;
}

// ---- connections ----------------------------------------------------------------------------------------

Task<NetworkDialer::Connected> NetworkDialer::connect(const env::Address& address, std::int64_t timeout_us) {
  Future<Connected> made(loop_.executor);
  network_.connect(address, loop_.executor, timeout_us, made.setter());
  return wait_for(std::move(made));
}

Task<NetworkDialer::Connected> NetworkDialer::connect_unless_gone(const Destination& to) {
  Future<Connected> made(loop_.executor);
  network_.connect(to.address, loop_.executor, kConnectUs, made.setter());
  const GoneWatch::Waiting watched(gone_watch_, to, 0,
                                   [set = made.setter()] { set(unexpected(env::NetworkError::kTimedOut)); });
  const Task<Connected> connecting = wait_for(std::move(made));
  co_return co_await connecting;
}

// A broker is gone when two answers in a row leave it out. A busy one may be missing in one.
Task<Destinations> NetworkDialer::find_gone(Destinations overdue) {
  const auto is_overdue = [&overdue](const env::Address& address) {
    return std::ranges::count(overdue, address, &Destination::address) > 0;
  };
  std::unique_ptr<Link> link = std::move(informant_);
  if (link == nullptr || link->is_closed() || is_overdue(addresses_[link->node()])) {
    std::vector<std::int32_t> others;
    for (const auto& [id, address] : addresses_)
      if (!is_overdue(address)) others.push_back(id);
    if (others.empty() || addresses_.size() < 2) co_return Destinations();
    const auto dialling = dial(others[informants_++ % others.size()]);
    link = co_await dialling;
  }
  const kafka::MetadataRequest request;
  const auto response = co_await link->call(request);
  informant_ = std::move(link);
  const Destinations before = std::exchange(unlisted_, {});
  Destinations gone;
  for (const Destination& one : overdue) {
    const auto is_it = [&one](const auto& known) { return known.second == one.address; };
    const auto named = std::ranges::find_if(addresses_, is_it);
    if (named == addresses_.end() ||
        std::ranges::count(response.brokers, named->first, &kafka::MetadataResponse::Broker::node_id) > 0)
      continue;
    unlisted_.insert(one);
    if (before.contains(one)) gone.insert(one);
  }
  co_return gone;
}

Task<std::optional<std::uint32_t>> NetworkDialer::greet(Link& link) {
  co_await link.negotiate();
  if (options_.login) co_await log_in(link, *options_.login);
  co_return co_await ask_kontiki_level(link);
}

Task<std::unique_ptr<Link>> NetworkDialer::dial_address(env::Address address, std::int32_t node) {
  const Destination to{node, address};
  Connected connected = co_await connect_unless_gone(to);
  if (!connected) {
    const bool is_refused = connected.error() == env::NetworkError::kRefused;
    troubles_[address] = {is_refused ? Trouble::Kind::kNobodyListens : Trouble::Kind::kSilent,
                          network_error_text(connected.error())};
    co_await unanswered(node);
  }
  env::Encrypted made{std::move(*connected), {}};
  if (options_.encrypt) made = options_.encrypt(std::move(made.connection), loop_.executor, address.host);
  auto link = std::make_unique<Link>(loop_, node, std::move(made.connection), options_.client_id, links_);
  link->watch_by(gone_watch_, to);
  const auto greeting = greet(*link);
  const auto greeted = co_await attempt(greeting);
  if (!greeted) {
    Trouble now = trouble_of(greeted.error(), *link, address, made.failure ? made.failure() : "");
    if (!is_told_to_few(troubles_[address]) || now.kind != Trouble::Kind::kCloses)
      troubles_[address] = std::move(now);
    co_await unanswered_for(troubles_[address], node);
  }
  // Such a cluster lacks requests that this client sends to every Kontiki.
  if (const std::optional<std::uint32_t> level = *greeted; level && *level < metadata::kLevelMin) {
    troubles_[address] = too_old(address, *level);
    co_await unanswered_for(troubles_[address], node);
  }
  troubles_.erase(address);
  co_return link;
}

// The first broker that completes a login wins, so one that hangs costs only its head start.
Task<std::unique_ptr<Link>> NetworkDialer::dial_any() {
  const std::vector<env::Address> all = homes();
  const std::size_t first = home_;
  Signal ended(loop_);
  std::map<std::size_t, Task<std::unique_ptr<Link>>> dialling;
  for (std::size_t begun = 0; begun < all.size() || !dialling.empty();) {
    if (begun < all.size()) {
      const std::size_t next = (first + begun++) % all.size();
      dialling[next] = dial_address(all[next], kAnyBroker);
      dialling[next].when_done([&ended] { ended.notify(); });
    }
    const std::int64_t until_us = begun < all.size() ? loop_.now_us() + kHeadStartUs : INT64_MAX;
    co_await ended.wait_until(until_us);
    for (const auto& [number, task] : dialling) {
      if (!task.is_done()) continue;
      auto link = task.outcome();
      if (!link) continue;
      home_ = number;
      co_return std::move(*link);
    }
    std::erase_if(dialling, [](const auto& one) { return one.second.is_done(); });
  }
  const Trouble worst = trouble().value_or(Trouble{Trouble::Kind::kSilent, ""});
  co_await unanswered_for(worst, kAnyBroker);
  co_return nullptr;
}

Task<std::unique_ptr<Link>> NetworkDialer::dial(std::int32_t node) {
  if (node == kAnyBroker) co_return co_await dial_any();
  if (!addresses_.contains(node)) co_await unanswered(node);
  const auto dialling = dial_address(addresses_[node], node);
  co_return co_await dialling;
}

// ---- why a cluster does not answer ----------------------------------------------------------------------

std::optional<Trouble> NetworkDialer::trouble() const {
  std::optional<Trouble> worst;
  for (const auto& [address, one] : troubles_)
    if (!worst || one.kind > worst->kind) worst = one;
  return worst;
}

std::optional<Trouble> NetworkDialer::trouble_with(std::int32_t node) const {
  const auto address = addresses_.find(node);
  const auto found = address == addresses_.end() ? troubles_.end() : troubles_.find(address->second);
  return found == troubles_.end() ? std::nullopt : std::optional(found->second);
}

bool NetworkDialer::is_hopeless() const {
  return std::ranges::all_of(options_.first, [&](const env::Address& address) {
    const auto found = troubles_.find(address);
    if (found == troubles_.end()) return false;
    using enum Trouble::Kind;
    return found->second.kind == kNobodyListens || found->second.kind == kHandshake ||
           found->second.kind == kLogin;
  });
}

Task<> NetworkDialer::probe_address(env::Address address) {
  const auto dialling = dial_address(address, kAnyBroker);
  const auto link = co_await dialling;
  kafka::DescribeClusterRequest request;
  request.include_fenced_brokers = true;
  const auto asking = link->call(request);
  const auto answer = co_await attempt(asking);
  if (!answer && is_unanswered(answer.error()))
    troubles_[address] = trouble_of(answer.error(), *link, address, "");
  if (!answer) co_return;
  std::vector<std::int32_t> missing;
  for (const auto& broker : answer->brokers)
    if (broker.is_fenced) missing.push_back(broker.broker_id);
  if (missing.empty() || 2 * missing.size() < answer->brokers.size()) co_return;
  troubles_[address] = {
      Trouble::Kind::kNoMajority,
      fmt::format(
          "{} answers, but does not reach broker{} {}, and the cluster cannot elect leaders without a majority. {}",
          address.text(), missing.size() == 1 ? "" : "s", fmt::join(missing, ", "), kNoMajorityAdvice)};
}

Task<> NetworkDialer::probe() {
  const std::int64_t deadline_us = loop_.now_us() + kProbeUs;
  Signal ended(loop_);
  std::vector<Task<>> probes;
  std::erase_if(troubles_, [](const auto& one) { return !is_told_to_few(one.second); });
  for (const env::Address& address : options_.first) {
    probes.push_back(probe_address(address));
    probes.back().when_done([&ended] { ended.notify(); });
  }
  for (const Task<>& one : probes)
    while (!one.is_done() && loop_.now_us() < deadline_us) co_await ended.wait_until(deadline_us);
}

Task<std::string> NetworkDialer::out_of_reach(std::vector<BrokerInfo> brokers) {
  brokers.resize(std::min(brokers.size(), kBrokersTried));
  std::vector<Task<Connected>> tries;
  for (const BrokerInfo& broker : brokers)
    tries.push_back(connect(env::parse_address(broker.address).value_or(env::Address()), kSecondUs));
  std::vector<std::string> closed;
  for (std::size_t i = 0; i < brokers.size(); ++i) {
    const Connected connected = co_await tries[i];
    if (!connected)
      closed.push_back(fmt::format("broker {} at {} ({})", brokers[i].id, brokers[i].address,
                                   network_error_text(connected.error())));
  }
  if (closed.empty()) co_return "";
  co_return fmt::format(
      "this machine cannot connect to {}; the cluster gives this address to clients, so check that "
      "the broker runs and that its --advertised is right",
      fmt::join(closed, ", "));
}

}  // namespace kontiki::kafka_client
