#include "toolkit/client.h"

#include "env/network.h"
#include "toolkit/client_config.h"
#include "toolkit/gone_brokers.h"
#include "toolkit/times.h"
#include "toolkit/token_source.h"

#include <fmt/format.h>

#include <algorithm>
#include <future>
#include <mutex>
#include <thread>

namespace kontiki::toolkit {
namespace {

constexpr std::size_t kClientErrorTextBytes = 512;
constexpr std::chrono::milliseconds kRetryPause{100};
constexpr std::chrono::milliseconds kReachAttempts[] = {std::chrono::milliseconds(1000), kReachTimeout / 2,
                                                        std::chrono::milliseconds(1500)};
constexpr std::chrono::seconds kEndTimeout{3};

TopicInfo read_topic(const rd_kafka_metadata_topic_t& from) {
  TopicInfo topic{from.topic, {}};
  for (int i = 0; i < from.partition_cnt; ++i) {
    const rd_kafka_metadata_partition_t& p = from.partitions[i];
    topic.partitions.push_back({p.id,
                                p.err == RD_KAFKA_RESP_ERR_LEADER_NOT_AVAILABLE ? -1 : p.leader,
                                {p.replicas, p.replicas + p.replica_cnt},
                                {p.isrs, p.isrs + p.isr_cnt}});
  }
  std::sort(topic.partitions.begin(), topic.partitions.end(),
            [](const PartitionInfo& a, const PartitionInfo& b) { return a.id < b.id; });
  return topic;
}

std::vector<BrokerInfo> read_brokers(const rd_kafka_metadata_t& from) {
  std::vector<BrokerInfo> brokers;
  for (int i = 0; i < from.broker_cnt; ++i) {
    const env::Address address{from.brokers[i].host, static_cast<std::uint16_t>(from.brokers[i].port)};
    brokers.push_back({from.brokers[i].id, address.text()});
  }
  std::sort(brokers.begin(), brokers.end(),
            [](const BrokerInfo& a, const BrokerInfo& b) { return a.id < b.id; });
  return brokers;
}

}  // namespace

constexpr std::string_view kWrongLogin = "authentication error";

// The latest error line of librdkafka's own threads: why a broker cannot be reached stands only there.
struct Client::Log {
  std::mutex mutex;
  std::string last_error;
  bool was_throttled = false;           // only the thread that polls uses it
  Prepare prepare;                      // keeps what its callbacks use
  std::shared_ptr<TokenSource> tokens;  // of OAUTHBEARER
  GoneBrokers gone;

  void watch_sockets(rd_kafka_conf_t* conf) {
    gone.listen(conf);
    rd_kafka_conf_set_connect_cb(conf,
                                 [](int socket, const sockaddr* to, int length, const char* name, void* log) {
                                   return static_cast<Log*>(log)->gone.connect(socket, to, length, name);
                                 });
    rd_kafka_conf_set_closesocket_cb(
        conf, [](int socket, void* log) { return static_cast<Log*>(log)->gone.close(socket); });
  }
  static void throttled(rd_kafka_t*, const char*, std::int32_t, int ms, void* log) {
    if (ms > 0) static_cast<Log*>(log)->was_throttled = true;
  }
  std::string latest() {
    const std::lock_guard lock(mutex);
    return last_error;
  }
  static void renew_token(rd_kafka_t* handle, const char*, void* log) {
    static_cast<Log*>(log)->tokens->hand_to(handle);
  }
  static void write(const rd_kafka_t* handle, int level, const char*, const char* text) {
    constexpr int kError = 3;  // syslog's
    auto* log = static_cast<Log*>(rd_kafka_opaque(handle));
    std::string_view line(text);
    if (log == nullptr || level > kError) return;
    // "[thrd:...]: name#consumer-1: host:port/bootstrap: Connect to ... failed: Connection refused (after
    // ...)"
    if (const auto at = line.find("/bootstrap: "); at != line.npos) line.remove_prefix(at + 12);
    if (const auto at = line.find("]: "); at != line.npos) line.remove_prefix(at + 3);
    if (const auto at = line.find(" (after "); at != line.npos) line = line.substr(0, at);
    // That all brokers are down follows from the lines before, which say why.
    if (line.find("brokers are down") != line.npos) return;
    const std::lock_guard lock(log->mutex);
    log->last_error = line;
  }
};

Client::Client(std::unique_ptr<Session> session)
    : session_(std::move(session)), log_(std::make_unique<Log>()) {}

// librdkafka does not end where a topic was deleted that it has read. Then its threads stay until the process ends.
Client::~Client() {
  if (!handle_) return;
  log_->gone.stop();
  std::promise<void> ended;
  std::future<void> end = ended.get_future();
  std::thread ending(
      [handle = std::move(handle_), log = std::move(log_), ended = std::move(ended)]() mutable {
        handle.reset();
        ended.set_value();
      });
  if (end.wait_for(kEndTimeout) == std::future_status::ready)
    ending.join();
  else
    ending.detach();
}

Outcome<std::unique_ptr<Client>> Client::connect(rd_kafka_type_t type, const std::string& named,
                                                 const Settings& settings, DeliveryCallback delivered,
                                                 Prepare prepare) {
  auto session = Session::open(named);
  if (!session) return unexpected(session.error());
  const std::string brokers = (*session)->brokers();
  std::unique_ptr<Client> client(new Client(std::move(*session)));
  char error[kClientErrorTextBytes];
  Conf conf(rd_kafka_conf_new());
  Settings all{{"client.id", "kontiki"},
               {"reconnect.backoff.max.ms", "1000"},
               {"receive.message.max.bytes", std::to_string(kafka_client::kAnswerBytesMax)}};
  // Else a fast reader waits up to a second each time that it has emptied the queue.
  if (type == RD_KAFKA_CONSUMER) all.emplace_back("queued.min.messages", "1000000");
  // Else a member of a group finds added partitions after five minutes.
  if (std::ranges::any_of(settings, [](const auto& one) { return one.first == "group.id"; }))
    all.emplace_back("topic.metadata.refresh.interval.ms", std::to_string(kNewPartitionsPeriod.count()));
  // Else a producer finds added partitions after five minutes.
  if (type == RD_KAFKA_PRODUCER) all.emplace_back("topic.metadata.refresh.interval.ms", "30000");
  // Else librdkafka spins on a core while an idempotent producer has five batches of a partition under way.
  const auto turns_off = [](const auto& one) {
    return one.first == "enable.idempotence" && one.second == "false";
  };
  if (type == RD_KAFKA_PRODUCER && std::ranges::none_of(settings, turns_off))
    all.emplace_back("max.in.flight.requests.per.connection", "4");
  const auto of_file = library_settings(client_config());
  if (!of_file) return failed(ExitCode::kUsage, of_file.error());
  all.insert(all.end(), of_file->begin(), of_file->end());
  all.insert(all.end(), settings.begin(), settings.end());
  for (const auto& [key, value] : all) {
    if (rd_kafka_conf_set(conf.get(), key.c_str(), value.c_str(), error, sizeof error) != RD_KAFKA_CONF_OK) {
      return unexpected(Failure{ExitCode::kUsage, error});
    }
  }
  rd_kafka_conf_set_opaque(conf.get(), client->log_.get());
  rd_kafka_conf_set_log_cb(conf.get(), &Log::write);
  if (delivered != nullptr) {
    rd_kafka_conf_set_dr_msg_cb(conf.get(), delivered);
    rd_kafka_conf_set_throttle_cb(conf.get(), &Log::throttled);
  }
  if (client_config().needs_token()) {
    auto tokens = TokenSource::open(client_config().token);
    if (!tokens) return unexpected(tokens.error());
    client->log_->tokens = std::move(*tokens);
    rd_kafka_conf_set_oauthbearer_token_refresh_cb(conf.get(), &Log::renew_token);
    rd_kafka_conf_enable_sasl_queue(conf.get(), 1);
  }
  // Without idempotence, a batch that is sent again may be written twice. A user's own timeout wins.
  const bool leaves_gone_brokers =
      std::ranges::none_of(settings, turns_off) &&
      std::ranges::none_of(all, [](const auto& one) { return one.first == "socket.timeout.ms"; });
  if (leaves_gone_brokers) client->log_->watch_sockets(conf.get());
  if (prepare) prepare(conf.get());
  client->log_->prepare = std::move(prepare);
  client->handle_.reset(rd_kafka_new(type, conf.get(), error, sizeof error));
  if (!client->handle_) return unexpected(Failure{ExitCode::kUsage, error});
  static_cast<void>(conf.release());  // taken over by rd_kafka_new
  // Else tokens would be renewed only while the command polls.
  const Owned<rd_kafka_error_t, rd_kafka_error_destroy> refused(
      client_config().needs_token() ? rd_kafka_sasl_background_callbacks_enable(client->handle()) : nullptr);
  if (refused) return failed(ExitCode::kUsage, rd_kafka_error_string(refused.get()));
  if (rd_kafka_brokers_add(client->handle(), brokers.c_str()) == 0) {
    return unexpected(
        Failure{ExitCode::kUsage, fmt::format("--brokers must be HOST:PORT,..., not '{}'", brokers)});
  }
  if (auto reached = client->reach(); !reached) return unexpected(reached.error());
  if (leaves_gone_brokers) client->log_->gone.start(brokers, client->known_);
  return client;
}

bool Client::was_throttled() const {
  return log_->was_throttled;
}

Outcome<void> Client::reach() {
  const rd_kafka_metadata_t* found = nullptr;
  auto error = RD_KAFKA_RESP_ERR__TRANSPORT;
  for (const std::chrono::milliseconds patience : kReachAttempts) {
    error = rd_kafka_metadata(handle(), 0, nullptr, &found, static_cast<int>(patience.count()));
    if (error == RD_KAFKA_RESP_ERR_NO_ERROR) {
      known_ = read_brokers(*MetadataHandle(found));
      return {};
    }
    if (error == RD_KAFKA_RESP_ERR__TRANSPORT && session_->nobody_listens()) break;
  }
  return unexpected(failure(error, "reach the cluster"));
}

Outcome<MetadataHandle> Client::metadata(rd_kafka_topic_t* only, std::string_view what) {
  const rd_kafka_metadata_t* found = nullptr;
  // librdkafka asks one broker, at random; a second question may reach one that does not hang.
  constexpr int kAttemptMs = static_cast<int>(kReachTimeout.count()) / 2;
  auto error = rd_kafka_metadata(handle(), 0, only, &found, kAttemptMs);
  if (error != RD_KAFKA_RESP_ERR_NO_ERROR) {
    error = rd_kafka_metadata(handle(), 0, only, &found, kAttemptMs);
  }
  if (error != RD_KAFKA_RESP_ERR_NO_ERROR) return unexpected(failure(error, what));
  known_ = read_brokers(*found);
  return MetadataHandle(found);
}

Outcome<TopicInfo> Client::topic(const std::string& name) {
  const TopicHandle topic(rd_kafka_topic_new(handle(), name.c_str(), nullptr));
  if (!topic) return unexpected(failure(rd_kafka_last_error(), fmt::format("use topic '{}'", name)));
  const auto deadline = SteadyClock::now() + kReachTimeout;
  // A topic that the question has just created is unknown, or without leaders, for a moment.
  const bool creates = rd_kafka_type(handle()) == RD_KAFKA_PRODUCER;
  while (true) {
    auto found = metadata(topic.get(), fmt::format("look up topic '{}'", name));
    if (!found) return unexpected(found.error());
    if ((*found)->topic_cnt != 1) return unexpected(session_->unknown_topic(name));
    const rd_kafka_metadata_topic_t& answer = (*found)->topics[0];
    if (answer.err == RD_KAFKA_RESP_ERR_NO_ERROR && answer.partition_cnt > 0) return read_topic(answer);
    const bool is_unknown = answer.err == RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART;
    const bool may_change = answer.err == RD_KAFKA_RESP_ERR_LEADER_NOT_AVAILABLE || (is_unknown && creates);
    if (!may_change || SteadyClock::now() >= deadline) {
      if (is_unknown) return unexpected(session_->unknown_topic(name));
      return unexpected(failure(answer.err, fmt::format("use topic '{}'", name),
                                kafka_client::Need(kafka_client::AclOperation::kDescribe, name)));
    }
    std::this_thread::sleep_for(kRetryPause);
  }
}

Failure Client::failure(rd_kafka_resp_err_t error, std::string_view what,
                        const kafka_client::Need& need) const {
  const ExitCode code = exit_code_of(error);
  if (code != ExitCode::kUnreachable)
    return {code, fmt::format("cannot {}: {}", what, describe(error, need))};
  const std::string last_error = log_->latest();
  return session_->unreachable(what, last_error.empty() ? describe(error, need) : last_error, known_);
}

std::string Client::refused_login() const {
  const std::string error = log_->latest();
  return error.contains(kWrongLogin) ? error : std::string();
}

std::string Client::out_of_reach() const {
  return session_->out_of_reach(known_);
}

ExitCode exit_code_of(rd_kafka_resp_err_t error) {
  switch (error) {
    case RD_KAFKA_RESP_ERR__TRANSPORT:
    case RD_KAFKA_RESP_ERR__ALL_BROKERS_DOWN:
    case RD_KAFKA_RESP_ERR__TIMED_OUT:
    case RD_KAFKA_RESP_ERR__RESOLVE:
    case RD_KAFKA_RESP_ERR__WAIT_COORD:
      return ExitCode::kUnreachable;
    case RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART:
    case RD_KAFKA_RESP_ERR__UNKNOWN_TOPIC:
    case RD_KAFKA_RESP_ERR__UNKNOWN_PARTITION:
      return ExitCode::kNotFound;
    default:
      return ExitCode::kRefused;
  }
}

std::string describe(rd_kafka_resp_err_t error, const kafka_client::Need& need) {
  std::string_view text = rd_kafka_err2str(error);
  for (const std::string_view prefix : {"Local: ", "Broker: "}) {
    if (text.starts_with(prefix)) text.remove_prefix(prefix.size());
  }
  const std::string_view name = rd_kafka_err2name(error);
  const auto denial = denial_of(static_cast<kafka::ErrorCode>(error), need);
  if (!denial) return fmt::format("{} ({})", text, name);
  return fmt::format("{}: {} ({})", text, *denial, name);
}

}  // namespace kontiki::toolkit
