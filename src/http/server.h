// Server: the HTTP/1.1 server beside the Kafka port. It knows connections and requests. The answers come from the
// operator's pages (pages.h) and from the gateway.
//
// Owned by the composition root; everything on one executor. Start and destroy it there, or while that executor
// does not run.
#pragma once

#include "base/rate_limit.h"
#include "base/result.h"
#include "env/executor.h"
#include "env/network.h"
#include "http/message.h"
#include "http/session.h"

#include <cstdint>
#include <map>
#include <memory>
#include <vector>

namespace kontiki::http {

struct ServerOptions {
  env::Address listen = {};
  std::size_t connections_max = 64;  // a further one replaces an idle one; without one it is closed at once
  Session::Options session = {};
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

  env::Address address() const { return listener_->address(); }  // as bound
  std::size_t connections() const { return sessions_->size(); }
  std::vector<Exchange> unsent_answers() const;  // that their handlers have completed

 private:
  using Sessions = std::map<std::uint64_t, std::shared_ptr<Session>>;  // the oldest first

  Server(env::Executor& executor, const ServerOptions& options, Serve serve);
  void accept(std::unique_ptr<env::Connection> connection);
  bool make_room();

  env::Executor& executor_;
  const ServerOptions options_;
  const Serve serve_;
  std::uint64_t next_session_ = 1;
  RateLimit refusals_;  // lines of the log
  // Shared with nobody; tasks that come after the server is gone see that by a weak reference.
  std::shared_ptr<Sessions> sessions_;
  std::unique_ptr<env::Listener> listener_;
};

}  // namespace kontiki::http
