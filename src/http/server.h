// Server: the HTTP/1.1 server beside the Kafka port. It knows connections and requests. The answers come from the
// operator's pages (pages.h) and from the gateway.
//
// Owned by the composition root; everything on one executor. Start and destroy it there, or while that executor
// does not run. It may have branches: servers on other executors, to which connections with suitable requests move.
#pragma once

#include "base/across_threads.h"
#include "base/rate_limit.h"
#include "base/result.h"
#include "env/executor.h"
#include "env/network.h"
#include "http/message.h"
#include "http/session.h"

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <vector>

namespace kontiki::http {

struct ServerOptions {
  env::Address listen = {};
  std::size_t connections_max = 64;  // a further one replaces an idle one; without one it is closed at once
  Session::Options session = {};
  // It gets the bytes behind the head too. All threads call it.
  std::function<bool(const Request&, std::string_view)> suits_branch = {};
};

class Server {
 public:
  // `network` and `executor` outlive the server. Errors: those of Network::listen.
  static Result<std::unique_ptr<Server>, env::NetworkError> start(env::Network& network,
                                                                  env::Executor& executor,
                                                                  const ServerOptions& options, Serve serve);
  ~Server();
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  // Call it, and destroy a server with branches, while none of their executors runs.
  const Server& add_branch(env::Executor& executor, Serve serve);

  env::Address address() const { return listener_->address(); }  // as bound
  std::size_t connections() const { return sessions_->size(); }
  std::vector<Exchange> unsent_answers() const;  // that their handlers have completed

 private:
  using Sessions = std::map<std::uint64_t, std::shared_ptr<Session>>;  // the oldest first

  Server(env::Executor& executor, const ServerOptions& options, Serve serve);
  void accept(std::unique_ptr<env::Connection> connection);
  bool make_room();
  Session& add_session(std::unique_ptr<env::Connection> connection);
  Session::Exit exit_of_session();
  Server* free_branch() const;
  std::size_t connections_in_branches() const;
  Session::Exit::Take entrance();  // from any thread

  env::Executor& executor_;
  const ServerOptions options_;
  const Serve serve_;
  std::uint64_t next_session_ = 1;
  RateLimit refusals_;  // lines of the log
  // Shared with nobody; tasks that come after the server is gone see that by a weak reference.
  std::shared_ptr<Sessions> sessions_;
  std::unique_ptr<env::Listener> listener_;
  Server* trunk_ = nullptr;  // set in a branch
  std::vector<std::unique_ptr<Server>> branches_;
  CommonCount connections_ = 0;  // Invariant: counts the sessions, and the connections on their way here.
};

}  // namespace kontiki::http
