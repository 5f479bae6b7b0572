#include "toolkit/gone_brokers.h"

#include "base/check.h"
#include "kafka/messages/metadata.h"
#include "posix/side_thread.h"
#include "toolkit/session.h"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <condition_variable>
#include <linux/sockios.h>
#include <memory>
#include <optional>
#include <sys/ioctl.h>
#include <unistd.h>
#include <utility>

namespace kontiki::toolkit {
namespace {

constexpr std::chrono::milliseconds kGoneLookPeriod{400};
constexpr int kLooksUntilOverdue = 4;
constexpr std::int64_t kInformantWaitUs = 3 * coro::kSecondUs;
constexpr std::int64_t kInformantStepUs = 10 * coro::kMillisecondUs;

// librdkafka reports a request only when the system has taken all of it.
bool has_unsent_bytes(int socket) {
  int bytes = 0;
  return ::ioctl(socket, SIOCOUTQ, &bytes) == 0 && bytes > 0;
}

coro::Task<> await_informant(const coro::Loop& loop, const coro::Task<kafka::MetadataResponse>& asking,
                             const std::stop_token& stop) {
  const std::int64_t until_us = loop.now_us() + kInformantWaitUs;
  while (!asking.is_done() && loop.now_us() < until_us) {
    if (stop.stop_requested()) co_return;
    co_await loop.pause(kInformantStepUs);
  }
}

// None without an answer.
std::optional<std::map<std::int32_t, env::Address>> brokers_listed_by(Session& session, std::int32_t node,
                                                                      const std::stop_token& stop) {
  const kafka::MetadataRequest request;
  const auto asking = session.client().call(node, request);
  if (!session.wait(await_informant(session.loop(), asking, stop)) || !asking.is_done()) return std::nullopt;
  const auto answer = asking.outcome();
  if (!answer) return std::nullopt;
  std::map<std::int32_t, env::Address> listed;
  for (const auto& one : answer->brokers)
    listed[one.node_id] = {one.host, static_cast<std::uint16_t>(one.port)};
  return listed;
}

}  // namespace

// ---- on librdkafka's threads ----------------------------------------------------------------------------

void GoneBrokers::listen(rd_kafka_conf_t* conf) {
  static constexpr const char* kName = "gone-brokers";
  static constexpr auto kOnSent = [](rd_kafka_t*, int, const char*, std::int32_t node, std::int16_t,
                                     std::int16_t, std::int32_t, std::size_t, void* self) {
    static_cast<GoneBrokers*>(self)->count(node, false);
    return RD_KAFKA_RESP_ERR_NO_ERROR;
  };
  static constexpr auto kOnAnswer = [](rd_kafka_t*, int, const char*, std::int32_t node, std::int16_t,
                                       std::int16_t, std::int32_t, std::size_t, std::int64_t,
                                       rd_kafka_resp_err_t, void* self) {
    static_cast<GoneBrokers*>(self)->count(node, true);
    return RD_KAFKA_RESP_ERR_NO_ERROR;
  };
  const auto on_new = [](rd_kafka_t* client, const rd_kafka_conf_t*, void* self, char*, std::size_t) {
    const auto error = rd_kafka_interceptor_add_on_request_sent(client, kName, kOnSent, self);
    return error != RD_KAFKA_RESP_ERR_NO_ERROR
               ? error
               : rd_kafka_interceptor_add_on_response_received(client, kName, kOnAnswer, self);
  };
  const auto added = rd_kafka_conf_interceptor_add_on_new(conf, kName, on_new, this);
  CHECK(added == RD_KAFKA_RESP_ERR_NO_ERROR, "a client has one watch");
}

int GoneBrokers::connect(int socket, const sockaddr* address, int length, const char* name) {
  if (::connect(socket, address, static_cast<socklen_t>(length)) != 0 && errno != EINPROGRESS) return errno;
  const std::lock_guard lock(mutex_);
  sockets_[socket] = {.name = name, .thread = std::this_thread::get_id()};
  return 0;
}

int GoneBrokers::close(int socket) {
  const std::lock_guard lock(mutex_);
  sockets_.erase(socket);
  return ::close(socket);
}

// librdkafka names no socket with an answer. But each socket has its own thread, which connects, sends and receives.
void GoneBrokers::count(std::int32_t node, bool is_answer) {
  const std::lock_guard lock(mutex_);
  const auto found = std::ranges::find(sockets_, std::this_thread::get_id(),
                                       [](const auto& open) { return open.second.thread; });
  if (found == sockets_.end()) return;
  Socket& one = found->second;
  if (node >= 0) one.node = node;
  if (!is_answer) {
    ++one.unanswered;
    return;
  }
  if (one.unanswered > 0) --one.unanswered;
  one.has_answered = true;
  one.waiting_looks = 0;
}

// ---- on its own thread ----------------------------------------------------------------------------------

void GoneBrokers::start(const std::string& brokers, const std::vector<BrokerInfo>& known) {
  Addresses addresses;
  for (const BrokerInfo& broker : known)
    if (const auto address = env::parse_address(broker.address)) addresses[broker.id] = *address;
  thread_ = posix::start_side_thread(
      "gone-brokers",
      [this, brokers, addresses](const std::stop_token& token) { run(brokers, addresses, token); });
}

std::set<std::int32_t> GoneBrokers::look(const Addresses& addresses) {
  std::set<std::int32_t> overdue;
  const std::lock_guard lock(mutex_);
  for (auto& [socket, one] : sockets_) {
    // librdkafka gives no id for the connection to a coordinator.
    for (const auto& [node, address] : addresses)
      if (one.node < 0 && one.name == fmt::format("{}:{}", address.host, address.port)) one.node = node;
    const bool waits = !one.has_answered || one.unanswered > 0 || has_unsent_bytes(socket);
    one.waiting_looks = waits ? one.waiting_looks + 1 : 0;
    if (one.waiting_looks >= kLooksUntilOverdue && one.node >= 0) overdue.insert(one.node);
  }
  return overdue;
}

void GoneBrokers::disconnect(std::int32_t node) {
  const std::lock_guard lock(mutex_);
  for (const auto& [socket, one] : sockets_)
    if (one.node == node) ::shutdown(socket, SHUT_RDWR);
}

// A broker is gone when two answers in a row leave it out. A busy one may be missing in one.
void GoneBrokers::run(const std::string& brokers, Addresses addresses, const std::stop_token& token) {
  std::unique_ptr<Session> session;  // from the first overdue answer on
  std::set<std::int32_t> unlisted;
  std::mutex resting;
  std::unique_lock lock(resting);
  std::condition_variable_any stopped;
  for (std::size_t turn = 0;;) {
    if (stopped.wait_for(lock, token, kGoneLookPeriod, [&] { return token.stop_requested(); })) return;
    const std::set<std::int32_t> before = std::exchange(unlisted, {});
    const std::set<std::int32_t> overdue = look(addresses);
    std::vector<std::int32_t> others;
    for (const auto& [node, address] : addresses)
      if (!overdue.contains(node)) others.push_back(node);
    if (overdue.empty() || others.empty()) continue;
    if (session == nullptr) session = Session::open(brokers).value_or(nullptr);
    if (session == nullptr) continue;  // librdkafka's timeout still holds
    const std::int32_t informant = others[turn++ % others.size()];
    session->dialer().learn(informant, addresses.at(informant));
    const auto listed = brokers_listed_by(*session, informant, token);
    if (!listed) {
      unlisted = before;
      continue;
    }
    for (const auto& [node, address] : *listed) addresses[node] = address;
    for (const std::int32_t node : overdue) {
      if (listed->contains(node)) continue;
      unlisted.insert(node);
      if (before.contains(node)) disconnect(node);
    }
  }
}

}  // namespace kontiki::toolkit
