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
  --connections_;
  return true;
}

void Server::accept(std::unique_ptr<env::Connection> connection) {
  const std::size_t all = connections_ + connections_in_branches();
  // A branch cannot make room at once, so it begins before the port is full.
  if (all >= options_.connections_max - options_.connections_max / 8)
    for (const auto& branch : branches_) branch->executor_.post([raw = branch.get()] { raw->make_room(); });
  if (all >= options_.connections_max && !make_room()) {
    if (options_.session.clock != nullptr && refusals_.allows(options_.session.clock->monotonic_us()))
      log(LogLevel::kWarning,
          "This broker has turned the HTTP client {} away: all its {} HTTP connections are busy. Spread the clients "
          "over more brokers, or raise the limit of open files.",
          connection->remote(), options_.connections_max);
    return;
  }
  ++connections_;
  add_session(std::move(connection)).start();
}

Session& Server::add_session(std::unique_ptr<env::Connection> connection) {
  const std::uint64_t number = next_session_++;
  auto ended = [this, sessions = std::weak_ptr(sessions_), number] {
    if (const auto table = sessions.lock()) connections_ -= table->erase(number);
  };
  auto session =
      std::make_shared<Session>(std::move(connection), executor_, serve_, options_.session, std::move(ended));
  session->set_exit(exit_of_session());
  sessions_->emplace(number, session);
  return *session;
}

// ---- branches -------------------------------------------------------------------------------------------

const Server& Server::add_branch(env::Executor& executor, Serve serve) {
  branches_.emplace_back(new Server(executor, options_, std::move(serve)))->trunk_ = this;
  return *branches_.back();
}

// A move costs about as much as a request. So a connection with mixed requests stays at the trunk.
Session::Exit Server::exit_of_session() {
  constexpr int kSuitableInARow = 4;
  if (trunk_ == nullptr && branches_.empty()) return {};
  auto choose = [this, in_a_row = 0](const Request& request,
                                     std::string_view behind) mutable -> Session::Exit::Take {
    in_a_row = options_.suits_branch(request, behind) ? std::min(in_a_row + 1, int{kSuitableInARow}) : 0;
    if (trunk_ != nullptr) return in_a_row == 0 ? trunk_->entrance() : nullptr;
    Server* branch = in_a_row == kSuitableInARow ? free_branch() : nullptr;
    return branch == nullptr ? nullptr : branch->entrance();
  };
  return {choose, trunk_ != nullptr};
}

std::size_t Server::connections_in_branches() const {
  std::size_t count = 0;
  for (const auto& branch : branches_) count += branch->connections_;
  return count;
}

// Half of the connections stay within the reach of make_room().
Server* Server::free_branch() const {
  if (connections_in_branches() >= options_.connections_max / 2) return nullptr;
  return std::ranges::min_element(branches_, {},
                                  [](const auto& branch) { return branch->connections_.load(); })
      ->get();
}

Session::Exit::Take Server::entrance() {
  ++connections_;
  return [this](Session::Moving moving) {
    moving.connection = moving.connection->move_to(executor_);
    executor_.post([this, moved = std::move(moving)]() mutable {
      add_session(std::move(moved.connection)).start_with(std::move(moved.parser), std::move(moved.request));
    });
  };
}

}  // namespace kontiki::http
