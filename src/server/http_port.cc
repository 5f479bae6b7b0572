#include "server/http_port.h"

#include "gateway/calls/commons.h"
#include "gateway/job_requests.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <utility>

namespace kontiki::server {
namespace {

constexpr std::size_t kProbeConnections = 64;  // beyond those that streams and workers may hold

// One thread keeps up with two shards, and joins the most requests.
std::size_t job_threads_for(std::size_t shards) {
  return shards <= 2 ? 0 : std::min<std::size_t>(shards, 16);
}

}  // namespace

HttpPort::HttpPort(std::size_t shards, const env::Clock& machine_clock)
    : machine_clock_(machine_clock),
      threads_(1 + job_threads_for(shards)),
      pages_(threads_.front().executor, machine_clock) {}

Result<void, env::NetworkError> HttpPort::start(env::Network& network, const env::Address& listen,
                                                env::Network& peers, const env::Clock& broker_clock,
                                                gateway::Options options) {
  const auto serve_by = [](Thread& thread) {
    return std::bind_front(&gateway::Gateway::serve, &*thread.gateway);
  };
  if (threads_.size() > 1) options.commons = std::make_shared<gateway::Commons>();
  Thread& first = threads_.front();
  first.gateway.emplace(first.executor, broker_clock, peers, options, pages_.handler());
  auto started = http::Server::start(network, first.executor,
                                     {.listen = listen,
                                      .connections_max = options.requests_max + kProbeConnections,
                                      .session = {.clock = &machine_clock_},
                                      .suits_branch = gateway::is_job_request},
                                     serve_by(first));
  if (!started) return unexpected(started.error());
  server_ = std::move(*started);
  first.server = server_.get();

  options.job_threads = threads_.size() - 1;
  for (std::size_t i = 1; i < threads_.size(); ++i) {
    Thread& thread = threads_[i];
    thread.gateway.emplace(
        thread.executor, broker_clock, peers, options,
        [](const http::Request&, const http::Exchange& exchange) {
          exchange(http::Response::text(http::Status::kNotFound,
                                        "There is no such page; / lists those that exist."));
        });
    thread.server = &server_->add_branch(thread.executor, serve_by(thread));
    thread.executor.start(fmt::format("http-{}", i));
  }
  first.executor.start("http");
  return {};
}

void HttpPort::open(broker::Broker& broker) {
  for (Thread& thread : threads_) thread.gateway->open(broker);
}

void HttpPort::stop(env::Task done) {
  when_stopped_ = std::move(done);
  for (Thread& thread : threads_)
    thread.gateway->stop(*thread.server, [this] {
      if (++stopped_ == threads_.size()) when_stopped_();
    });
}

void HttpPort::end() {
  for (Thread& thread : threads_) thread.executor.stop();
  for (Thread& thread : threads_) thread.executor.join();
  server_.reset();
  for (Thread& thread : threads_) thread.gateway.reset();
}

}  // namespace kontiki::server
