// HttpPort: the HTTP server and the gateways, on threads of their own. The first thread takes all connections. The job threads
// serve those that only add, take and settle jobs: docs/design/gateway.md. Owned by the Server.
#pragma once

#include "gateway/gateway.h"
#include "http/late_pages.h"
#include "http/server.h"
#include "posix/asio_executor.h"

#include <atomic>
#include <cstddef>
#include <deque>
#include <memory>
#include <optional>

namespace kontiki::server {

class HttpPort {
 public:
  HttpPort(std::size_t shards, const env::Clock& machine_clock);

  // The references outlive this object. Errors: those of Network::listen.
  Result<void, env::NetworkError> start(env::Network& network, const env::Address& listen,
                                        env::Network& peers, const env::Clock& broker_clock,
                                        gateway::Options options);
  env::Address address() const { return server_->address(); }
  http::LatePages& pages() { return pages_; }
  void open(broker::Broker& broker);
  // As Gateway::stop(). `done` runs on one of the threads.
  void stop(env::Task done);
  // Ends the threads and the gateways. Call it after the shards have stopped, and before the broker is destroyed.
  void end();

 private:
  struct Thread {
    posix::AsioExecutor executor;
    std::optional<gateway::Gateway> gateway;
    const http::Server* server = nullptr;
  };

  const env::Clock& machine_clock_;
  std::deque<Thread> threads_;
  http::LatePages pages_;
  std::unique_ptr<http::Server> server_;
  std::atomic<std::size_t> stopped_ = 0;
  env::Task when_stopped_;
};

}  // namespace kontiki::server
