#include "http/server.h"

#include "base/log.h"

#include <algorithm>
#include <utility>

namespace kontiki::http {

Result<std::unique_ptr<Server>, env::NetworkError> Server::start(env::Network& network,
                                                                 env::Executor& executor,
                                                                 const ServerOptions& options, Serve serve) {
  std::unique_ptr<Server> server(new Server(executor, options, std::move(serve)));
  auto listener = network.listen(options.listen, {&executor},
                                 [raw = server.get(), alive = std::weak_ptr(server->sessions_)](
                                     std::size_t, std::unique_ptr<env::Connection> connection) {
                                   if (!alive.expired()) raw->accept(std::move(connection));
                                 });
  if (!listener) return unexpected(listener.error());
  server->listener_ = std::move(*listener);
  return server;
}

Server::Server(env::Executor& executor, const ServerOptions& options, Serve serve)
    : executor_(executor),
      options_(options),
      serve_(std::move(serve)),
      sessions_(std::make_shared<Sessions>()) {}

Server::~Server() {
  listener_.reset();
  sessions_->clear();  // before the handler that they use
}

std::vector<Exchange> Server::unsent_answers() const {
  std::vector<Exchange> unsent;
  for (const auto& [number, session] : *sessions_)
    if (session->is_sending()) unsent.push_back(session->exchange());
  return unsent;
}

// Pools of idle connections must not keep a probe out. A client that has yet to take its answer is the last choice.
bool Server::make_room() {
  auto found = std::ranges::find_if(
      *sessions_, [](const auto& one) { return one.second->is_idle() && !one.second->is_sending(); });
  if (found == sessions_->end())
    found = std::ranges::find_if(*sessions_, [](const auto& one) { return one.second->is_idle(); });
  if (found == sessions_->end()) return false;
  sessions_->erase(found);
  return true;
}

void Server::accept(std::unique_ptr<env::Connection> connection) {
  if (sessions_->size() >= options_.connections_max && !make_room()) {
    if (options_.session.clock != nullptr && refusals_.allows(options_.session.clock->monotonic_us()))
      log(LogLevel::kWarning,
          "This broker has turned the HTTP client {} away: all its {} HTTP connections are busy. Spread the clients "
          "over more brokers, or raise the limit of open files.",
          connection->remote(), options_.connections_max);
    return;
  }
  const std::uint64_t number = next_session_++;
  auto ended = [sessions = std::weak_ptr(sessions_), number] {
    if (const auto table = sessions.lock()) table->erase(number);
  };
  auto session =
      std::make_shared<Session>(std::move(connection), executor_, serve_, options_.session, std::move(ended));
  sessions_->emplace(number, session);
  session->start();
}

}  // namespace kontiki::http
