// Session: the Kafka client of a command, with its event loop. A command is a plain function that blocks: it starts a Task
// of src/kafka_client on client(), and run() turns the loop until that Task ends.
//
//   const auto users = session.run(kafka_client::list_users(session.client()), "list the users");
//
// Tasks advance only inside run() and wait(), and Ctrl-C does not end them. The functions that block must not be called by
// a Task. Owned by one command; it outlives its Tasks and Links.
#pragma once

#include "kafka_client/client.h"
#include "kafka_client/network_dialer.h"
#include "posix/asio_executor.h"
#include "posix/network/asio_network.h"
#include "posix/posix_clock.h"
#include "toolkit/cluster_info.h"
#include "toolkit/refusal.h"
#include "toolkit/shared.h"

#include <chrono>
#include <cstdio>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::toolkit {

using kafka_client::NetworkDialer;
using kafka_client::Trouble;

inline constexpr std::chrono::milliseconds kReachTimeout{5000};  // until a cluster counts as not reachable
inline constexpr std::int64_t kReachUs = std::chrono::microseconds(kReachTimeout).count();

struct ClientConfig;

class Session {
 public:
  // `brokers`: HOST:PORT,...; empty: those of the ClientConfig, else localhost:9092. `err` shows on a terminal that the
  // command waits. open() checks the settings and sends nothing.
  static Outcome<std::unique_ptr<Session>> open(const std::string& brokers, std::FILE* err = stderr);
  // The same for another cluster than that of the process. `config` outlives the session.
  static Outcome<std::unique_ptr<Session>> open(const ClientConfig& config, const std::string& brokers,
                                                std::FILE* err);
  // Also waits until a broker has answered, at most kReachTimeout; a second where nobody listens.
  static Outcome<std::unique_ptr<Session>> connect(const std::string& brokers, std::FILE* err = stderr);
  // For a broker's way into its own cluster. Such a session must not call dialer(), or the functions that connect anew.
  using MakeDialer = std::function<std::unique_ptr<kafka_client::Dialer>(const coro::Loop&)>;
  static std::unique_ptr<Session> through(const MakeDialer& make_dialer, std::FILE* err);

  kafka_client::Client& client() { return *client_; }
  const kafka_client::ClientRef& shared_client() { return client_; }
  const coro::Loop& loop() const { return loop_; }
  NetworkDialer& dialer() { return *dialer_; }
  const std::string& brokers() const { return brokers_; }

  // `what` follows "cannot" in a failure, and "waiting to" on a terminal. `doubt` is for a change that may have been made
  // although no broker answered: "`kontiki acl list` shows which rules are left".
  template <class T>
  Outcome<T> run(const coro::Task<T>& task, std::string_view what = {}, std::string_view doubt = {}) {
    const std::int64_t since_us = loop_.now_us();
    coro::Outcome<T> outcome = wait(task, what);
    if (!outcome) return unexpected(failure(outcome.error(), what, doubt, loop_.now_us() - since_us));
    if constexpr (std::is_void_v<T>)
      return {};
    else
      return std::move(*outcome);
  }
  // The two halves of run().
  template <class T>
  coro::Outcome<T> wait(const coro::Task<T>& task, std::string_view what = {}) {
    turn_until([&task] { return task.is_done(); }, what);
    return task.outcome();
  }
  Failure failure(const coro::Problem& problem, std::string_view what = {}, std::string_view doubt = {},
                  std::int64_t spent_us = 0);

  // Client::is_kontiki(), which blocks.
  Outcome<bool> is_kontiki();
  // Fails if a connection has found a Kontiki that is too old. It is for a command that goes on after a failed request.
  Outcome<void> check_not_too_old() const;

  // As they are now. kNotFound, with a suggestion, for a topic that does not exist.
  Outcome<ClusterInfo> cluster();
  Outcome<TopicInfo> topic(const std::string& name);
  Failure unknown_topic(const std::string& name);

  // These connect anew, to say why a cluster does not answer. `cause` is the reason if they find no better one.
  Failure unreachable(std::string_view what, const std::string& cause, const std::vector<BrokerInfo>& known);
  Failure without_metadata(const coro::Problem& problem, std::string_view what);
  std::string out_of_reach(const std::vector<BrokerInfo>& known);
  bool nobody_listens();

 private:
  Session(std::string brokers, std::FILE* err) : brokers_(std::move(brokers)), err_(err) {}
  void turn_until(const std::function<bool()>& is_over, std::string_view what);
  coro::Task<> reach();

  const std::string brokers_;
  std::FILE* const err_;
  posix::AsioExecutor executor_;
  const posix::PosixClock clock_{};
  posix::AsioNetwork network_;
  const coro::Loop loop_{executor_, clock_};
  coro::Budget answers_{loop_, SIZE_MAX / 2};  // a command reads whatever a broker has stored
  NetworkDialer* dialer_ = nullptr;            // the client owns it
  kafka_client::ClientRef client_;
};

}  // namespace kontiki::toolkit
