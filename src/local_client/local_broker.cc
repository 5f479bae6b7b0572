#include "local_client/local_broker.h"

#include "broker/broker.h"
#include "broker/cluster/cluster_view.h"
#include "broker/cluster/metadata_check.h"
#include "env/pipe.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kontiki::local_client {

LocalBroker::LocalBroker(const Loop& loop, env::Network& peers)
    : loop_(loop),
      peers_(peers),
      gone_watch_(loop, {.every_us = 100 * kMillisecondUs},
                  [this](const kafka_client::Destinations&) { return find_gone(); }) {}

std::uint64_t LocalBroker::metadata_changes() const {
  return broker_->metadata_changes().count();
}

std::int32_t LocalBroker::id() const {
  return broker_->options().node_id.value;
}

void LocalBroker::post(std::move_only_function<void(broker::Broker&)> work) {
  broker_->shard(0).executor().post([&broker = *broker_, work = std::move(work)]() mutable { work(broker); });
}

Task<bool> LocalBroker::are_shards_open() {
  return ask<bool>([](broker::Broker& broker, const Setter<bool>& set) { set(broker.shards_open()); });
}

Task<bool> LocalBroker::is_metadata_current() {
  return ask<bool>(
      [](broker::Broker& broker, const Setter<bool>& set) { broker::check_metadata(broker.shard(0), set); });
}

Task<> LocalBroker::refuse_for_now() {
  const bool is_alone = co_await is_cut_off();
  const char* why = is_alone ? "reaches no majority of the brokers" : "has not caught up with the cluster";
  co_await refuse(
      Code::kUnavailable,
      fmt::format(
          "Broker {} {}, so it may not know all users, ACLs and queues. Try again, or use another broker.",
          id(), why));
}

Task<> LocalBroker::await_start() {
  const std::int64_t latest_us = loop_.now_us() + 3 * kSecondUs;
  while (!has_started_) {
    const bool are_open = co_await are_shards_open();
    if (are_open) break;
    if (loop_.now_us() >= latest_us) co_await refuse_for_now();
    co_await loop_.pause(50 * kMillisecondUs);
  }
  has_started_ = true;
}

Task<> LocalBroker::check_metadata() {
  const bool is_current = co_await is_metadata_current();
  if (!is_current) co_await refuse_for_now();
}

Task<bool> LocalBroker::is_cut_off() {
  return ask<bool>([](broker::Broker& broker, const Setter<bool>& set) {
    set(broker::view_of(broker.shard(0)).is_cut_off());
  });
}

Task<ScramCredentials> LocalBroker::credentials_of(const std::string& user) {
  return ask<ScramCredentials>([user](broker::Broker& broker, const Setter<ScramCredentials>& set) {
    const ScramCredentials* found = broker.shard(0).credentials_of(user);
    set(found == nullptr ? ScramCredentials() : *found);
  });
}

std::unique_ptr<env::Connection> LocalBroker::connect_here(const Identity& client) {
  const std::size_t shard = next_shard_++ % broker_->shard_count();
  env::Executor& executor = broker_->shard(shard).executor();
  auto ends = env::pipe(loop_.executor, executor);
  executor.post([&broker = *broker_, shard, end = std::move(ends.second), client]() mutable {
    broker.relayed(shard, std::move(end), client.user, client.groups, client.remote);
  });
  return std::move(ends.first);
}

Task<LocalBroker::Route> LocalBroker::route_to(std::int32_t node, const Identity& client) {
  return ask<Route>([id = NodeId(node), client](broker::Broker& broker, const Setter<Route>& set) {
    const metadata::Node* found = broker.shard(0).cluster().node(id);
    if (found == nullptr || !std::ranges::binary_search(broker.shard(0).alive(), id)) return set({});
    const auto address = env::parse_address(found->peer_address);
    if (!address) return set({});
    set({*address, broker.node().relay_frame(id, client.user, client.groups, client.remote)});
  });
}

Task<std::unique_ptr<env::Connection>> LocalBroker::dial(std::int32_t node, const env::Address& address) {
  Future<std::unique_ptr<env::Connection>> made(loop_.executor);
  peers_.connect(
      address, loop_.executor, 2 * kSecondUs,
      [set = made.setter()](Result<std::unique_ptr<env::Connection>, env::NetworkError> connection) {
        set(connection ? std::move(*connection) : nullptr);
      });
  const kafka_client::Destination to{node};
  const kafka_client::GoneWatch::Waiting watched(gone_watch_, to, 0, [set = made.setter()] { set(nullptr); });
  const Task<std::unique_ptr<env::Connection>> connecting = wait_for(std::move(made));
  co_return co_await connecting;
}

Task<kafka_client::Destinations> LocalBroker::find_gone() {
  return ask<kafka_client::Destinations>(
      [](broker::Broker& broker, const Setter<kafka_client::Destinations>& set) {
        kafka_client::Destinations gone;
        for (const NodeId other : broker.link_watch().gone()) gone.insert({other.value});
        set(std::move(gone));
      });
}

Task<std::unique_ptr<env::Connection>> LocalBroker::connect(std::int32_t node, const Identity& client) {
  if (node == id()) co_return connect_here(client);
  Route route = co_await route_to(node, client);
  if (!route.address) co_return nullptr;
  auto connection = co_await dial(node, *route.address);
  if (connection != nullptr) connection->send(std::move(route.first_bytes));
  co_return connection;
}

Task<std::unique_ptr<kafka_client::Link>> LocalBroker::link_to(std::int32_t node, const Identity& client,
                                                               const char* client_id, std::size_t& links) {
  auto connection = co_await connect(node, client);
  if (connection == nullptr) co_await kafka_client::unanswered(node);
  auto link = std::make_unique<kafka_client::Link>(loop_, node, std::move(connection), client_id, links);
  if (node != id()) link->watch_by(gone_watch_, {node});
  co_return link;
}

}  // namespace kontiki::local_client
