#include "multiraft/peers/peer_server.h"

#include "base/limits.h"
#include "base/log.h"
#include "multiraft/node.h"
#include "multiraft/peers/abandonment.h"
#include "multiraft/shard_parts.h"

#include <algorithm>
#include <utility>

namespace kontiki::multiraft {
namespace {
constexpr std::size_t kIncomingMaxPerExecutor = 2 * limits::kNodesMax;
constexpr std::int64_t kAcceptedGreetingTimeoutUs = 5'000'000;
}  // namespace

struct PeerServer::Incoming {
  std::size_t executor = 0;
  std::unique_ptr<env::Connection> connection;
  NodeId slot = kNoNode;      // kNoNode until it has said hello
  env::Address address = {};  // of one that is no seed, as it said
  Uuid folder = {};
  std::uint64_t process = 0;
  Uuid cluster_id = {};
  env::TimerId greeting_timer = env::TimerId::kNone;
  std::int64_t reported_us = 0;  // when Liveness was last told
  std::uint64_t seen_bytes = 0;  // that had come with the last frame, or at the last look for signs
  std::uint64_t pause = 0;       // number of the last pause in its reading
  bool closed = false;
};

PeerServer::PeerServer(Node& node) : node_(node), places_(node.executors_.size()) {
  for (Place& place : places_) {
    place.cluster_id = node.options_.cluster_id;
    place.admitted = node.admission_->admitted();
  }
}

PeerServer::~PeerServer() = default;

Result<void, env::NetworkError> PeerServer::start() {
  auto listener = node_.network_.listen(
      *node_.options_.listen, node_.executors_,
      [this](std::size_t executor, std::unique_ptr<env::Connection> c) { accepted(executor, std::move(c)); });
  if (!listener) return unexpected(listener.error());
  listener_ = std::move(*listener);
  return {};
}

std::uint64_t PeerServer::received_bytes(std::size_t executor, NodeId slot) const {
  std::uint64_t bytes = 0;
  for (const auto& incoming : places_[executor].connections)
    if (incoming->slot == slot && !incoming->closed) bytes += incoming->connection->received_bytes();
  return bytes;
}

void PeerServer::abandon(NodeId slot, const char* why) {
  for (std::size_t i = 0; i < places_.size(); ++i)
    node_.executors_[i]->post([this, i, slot, why] {
      for (auto& incoming : places_[i].connections)
        if (incoming->slot == slot) close(*incoming, why);
    });
}

// A late hello of a dead process withdraws the leaderships of the living one. New connections announce them again.
// Nothing tells which process is the living one: a shard that hangs also accepts its connections late.
void PeerServer::close_other_processes(const Hello& hello) {
  if (hello.process == 0) return;
  for (std::size_t i = 0; i < places_.size(); ++i)
    node_.executors_[i]->post([this, i, slot = hello.slot, process = hello.process] {
      for (auto& incoming : places_[i].connections)
        if (incoming->slot == slot && incoming->process != process)
          close(*incoming, "another process of its broker has said hello");
    });
}

void PeerServer::look_for_signs(NodeId slot) {
  for (std::size_t i = 0; i < places_.size(); ++i)
    node_.executors_[i]->post([this, i, slot] {
      for (auto& incoming : places_[i].connections) {
        if (incoming->slot != slot || incoming->closed) continue;
        const std::uint64_t bytes = incoming->connection->received_bytes();
        if (std::exchange(incoming->seen_bytes, bytes) != bytes) heard(*incoming);
      }
    });
}

void PeerServer::set_cluster_id(const Uuid& id) {
  for (std::size_t i = 0; i < places_.size(); ++i)
    node_.executors_[i]->post([this, i, id] {
      places_[i].cluster_id = id;
      close_strangers(i);
    });
}

void PeerServer::set_whole() {
  for (std::size_t i = 0; i < places_.size(); ++i)
    node_.executors_[i]->post([this, i] {
      places_[i].is_whole = true;
      close_strangers(i);
    });
}

void PeerServer::set_broker(NodeId slot, NodeId broker) {
  for (std::size_t i = 0; i < places_.size(); ++i)
    node_.executors_[i]->post([this, i, slot, broker] { places_[i].brokers[slot] = broker; });
}

void PeerServer::set_joined(const JoinedBroker& broker) {
  for (std::size_t i = 0; i < places_.size(); ++i)
    node_.executors_[i]->post([this, i, broker] {
      places_[i].brokers[broker.id] = broker.id;
      places_[i].joined.insert_or_assign(broker.id, broker);
      close_strangers(i);
    });
}

void PeerServer::remove_joined(NodeId broker) {
  abandon(broker);
  for (std::size_t i = 0; i < places_.size(); ++i)
    node_.executors_[i]->post([this, i, broker] {
      places_[i].brokers.erase(broker);
      places_[i].joined.erase(broker);
    });
}

void PeerServer::set_admitted(const std::shared_ptr<const Admitted>& admitted) {
  for (std::size_t i = 0; i < places_.size(); ++i)
    node_.executors_[i]->post([this, i, admitted] {
      places_[i].admitted = admitted;
      close_strangers(i);
    });
}

// One that is no seed, and comes from another cluster or is not the broker that is registered with its id.
// Seeds that lost their data found a new cluster, whose metadata must not take the place of what brokers that
// joined the old one have of that.
bool PeerServer::is_stranger(const Incoming& from) const {
  const Place& place = places_[from.executor];
  if (place.admitted != nullptr)
    return from.slot != kNoNode && !place.admitted->has(from.slot, from.address, from.folder);
  if (from.slot < NodeId(0)) return false;
  if (!from.cluster_id.is_zero() && from.cluster_id != place.cluster_id &&
      (place.is_whole || !place.cluster_id.is_zero()))
    return true;
  const auto known = place.joined.find(from.slot);
  return known != place.joined.end() && !known->second.may_be(from.address, from.folder);
}

// Whoever came before it was known who it is.
void PeerServer::close_strangers(std::size_t executor) {
  for (auto& incoming : places_[executor].connections) {
    if (incoming->closed || !is_stranger(*incoming)) continue;
    node_.executors_[0]->post([this, slot = incoming->slot] {
      if (node_.admission_->roster() == nullptr) node_.liveness_->is_foreign(slot);
    });
    close(*incoming, "it is not the broker that this cluster has under its --node-id");
  }
}

bool PeerServer::has_room(std::size_t executor, const env::Connection& connection) const {
  const std::size_t open = places_[executor].connections.size();
  if (open < kIncomingMaxPerExecutor) return true;
  log(LogLevel::kWarning, "peer connection from {} refused: {} connections are open, which is the limit",
      connection.remote(), open);
  return false;
}

void PeerServer::accepted(std::size_t executor, std::unique_ptr<env::Connection> connection) {
  if (!has_room(executor, *connection)) return;
  auto incoming = std::make_unique<Incoming>();
  incoming->executor = executor;
  incoming->connection = std::move(connection);
  Incoming& from = *incoming;
  places_[executor].connections.push_back(std::move(incoming));
  from.greeting_timer = node_.executors_[executor]->schedule(
      kAcceptedGreetingTimeoutUs, [this, &from] { close(from, "said nothing of itself in time"); });
  read(from);
}

void PeerServer::read(Incoming& from) {
  from.connection->read_exactly(kFrameHeaderBytes, [this, &from](Result<Slice, env::NetworkError> bytes) {
    if (from.closed) return;
    if (!bytes) return close(from, env::to_string(bytes.error()));
    const auto header = decode_frame_header(*bytes);
    if (!header) return close(from, "frame length out of bounds");
    auto take = [this, &from, header = *header](Result<Slice, env::NetworkError> body) {
      if (from.closed) return;
      if (!body) return close(from, env::to_string(body.error()));
      from.seen_bytes = from.connection->received_bytes();
      auto frame = decode_frame(header, *body);
      if (!frame) return close(from, to_string(frame.error()));
      if (handle(from, std::move(*frame))) read(from);
    };
    if (auto body = from.connection->take_received(header->length)) return take(std::move(*body));
    from.connection->read_exactly(header->length, take);
  });
}

void PeerServer::close(Incoming& from, std::string_view why) {
  if (from.closed) return;
  from.closed = true;
  log(LogLevel::kInfo, "connection of peer {} closed: {}", from.connection->remote(), why);
  node_.executors_[from.executor]->cancel(from.greeting_timer);
  if (from.slot != kNoNode)
    node_.executors_[0]->post([this, slot = from.slot] { node_.liveness_->lost(slot); });
  forget(from);
}

// Its own callback may be running now: it goes when that has returned.
void PeerServer::forget(Incoming& from) {
  node_.executors_[from.executor]->post([this, &from] {
    places_[from.executor].connections.remove_if([&](const auto& c) { return c.get() == &from; });
  });
}

std::uint64_t PeerServer::seeds_hash(const Incoming& from) const {
  const auto& admitted = places_[from.executor].admitted;
  return admitted == nullptr ? node_.options_.seeds_hash : admitted->roster->seeds_hash;
}

std::string PeerServer::objection(const Incoming& from, const Hello& hello) const {
  const Uuid& cluster = places_[from.executor].cluster_id;
  if (hello.magic != kPeerMagic || hello.version != kPeerVersion) return "peer protocol of another version";
  if (!cluster.is_zero() && !hello.cluster_id.is_zero() && cluster != hello.cluster_id)
    return fmt::format("it belongs to cluster {}, I to {}: its data folder is another cluster's",
                       hello.cluster_id.text(), cluster.text());
  const auto& admitted = places_[from.executor].admitted;
  return admitted == nullptr ? objection_by_seeds(from, hello) : admitted->objection(hello);
}

std::string PeerServer::objection_by_seeds(const Incoming& from, const Hello& hello) const {
  const NodeOptions& own = node_.options_;
  const Uuid& cluster = places_[from.executor].cluster_id;
  const bool is_seed = hello.slot != hello.node;
  const auto known = [&](const PeerAddress& peer) { return peer.slot == hello.slot; };
  const std::map<NodeId, NodeId>& brokers = places_[from.executor].brokers;
  const auto registered = brokers.find(hello.slot);
  const auto joined = places_[from.executor].joined.find(hello.node);
  const auto is_other = [&](const auto& at) { return at.first != hello.slot && at.second == hello.node; };
  if (hello.seeds_hash != own.seeds_hash)
    return "its --seeds differ from mine: give every node the same list";
  if (hello.to_slot != own.self_slot && hello.node == own.self && hello.process == node_.process_)
    return "it is this broker itself, under another address: --join must name another broker";
  if (hello.to_slot != own.self_slot) return "it looked for another node at my address";
  if (hello.node == own.self)
    return fmt::format("its --node-id {} is mine: every node needs its own", hello.node.value);
  if (is_seed && std::none_of(own.peers.begin(), own.peers.end(), known))
    return "its --peer address is not among the --seeds";
  if (registered != brokers.end() && registered->second != hello.node)
    return fmt::format(
        "its --node-id is {}, but its address is that of node {}: a broker keeps its id, also with a new "
        "disk",
        hello.node.value, registered->second.value);
  if (std::ranges::any_of(brokers, is_other))
    return fmt::format("its --node-id {} is another broker's: every node needs its own", hello.node.value);
  if (!is_seed && joined != places_[from.executor].joined.end() &&
      !joined->second.may_be(hello.address, hello.incarnation))
    return fmt::format(
        "its --node-id {} is that of the broker at {}, which has another data folder: every node needs its "
        "own. If that broker is gone for good, remove it from the cluster first",
        hello.node.value, joined->second.address.text());
  if (!is_seed && cluster.is_zero() && !hello.cluster_id.is_zero() && places_[from.executor].is_whole)
    return fmt::format(
        "it belongs to cluster {}, and mine is a new one. Have its seeds lost their data? Then start them "
        "with --join instead of --seeds, and an empty folder",
        hello.cluster_id.text());
  return "";
}

// Within one cluster a refusal is a step of the handshake: both sides get the newer roster, and Admission warns of a
// broker that has to stay out.
void PeerServer::refuse(Incoming& from, const Hello& hello, HelloReply reply) {
  const Place& place = places_[from.executor];
  const bool is_foreign = !hello.cluster_id.is_zero() && hello.cluster_id != place.cluster_id;
  if (place.admitted != nullptr && !is_foreign && hello.magic == kPeerMagic && hello.version == kPeerVersion)
    reply.roster = place.admitted->roster;
  log(reply.roster == nullptr ? LogLevel::kWarning : LogLevel::kDebug, "peer {} (node {}) refused: {}",
      from.connection->remote(), hello.node.value, reply.reason);
  if (place.admitted != nullptr && hello.roster != nullptr &&
      has_superseded(*place.admitted->roster, *hello.roster))
    reply.roster = place.admitted->roster;
  node_.executors_[0]->post([this, hello, is_former = is_foreign && hello.seeds_hash == seeds_hash(from)] {
    if (is_former) node_.founding_->met_former_cluster(hello.cluster_id);
    if (hello.roster != nullptr) node_.events_.roster_offered(hello.roster, RosterSource::kCaller);
    node_.admission_->consider(hello);
  });
  from.connection->send(encode_frame(reply));
  // The reply must reach it before the connection goes.
  from.connection->when_unsent_at_most(0, [this, &from] { close(from, "refused"); });
}

// The rest of the connection may follow from the retirement of a folder. It is read once every shard here refuses that.
void PeerServer::read_after(Incoming& from, const SharedRoster& roster) {
  if (roster == nullptr) return read(from);
  from.pause = ++places_[from.executor].pauses;
  node_.executors_[0]->post([this, roster, executor = from.executor, pause = from.pause] {
    node_.events_.roster_offered(roster, RosterSource::kCaller);
    node_.executors_[executor]->post([this, executor, pause] {
      for (auto& incoming : places_[executor].connections)
        if (incoming->pause == pause && !incoming->closed) read(*incoming);
    });
  });
}

bool PeerServer::greet(Incoming& from, const Hello& hello) {
  HelloReply reply;
  reply.node = node_.options_.self;
  reply.reason = objection(from, hello);
  reply.accepted = reply.reason.empty();
  if (!reply.accepted) {
    refuse(from, hello, std::move(reply));
    return false;
  }
  from.connection->send(encode_frame(reply));
  node_.executors_[from.executor]->cancel(from.greeting_timer);
  from.slot = hello.slot;
  from.address = hello.address;
  from.folder = hello.incarnation;
  from.process = hello.process;
  from.cluster_id = hello.cluster_id;
  node_.executors_[0]->post([this, hello] {
    node_.founding_->met_cluster(
        hello.cluster_id);  // first: the seeds' founding may be complete with this one
    node_.founding_->met(hello.slot, hello.incarnation);
    const auto& admitted = node_.admission_->admitted();  // it may have changed its mind since
    if (admitted == nullptr || admitted->has(hello.slot, hello.address, hello.incarnation))
      node_.liveness_->greeted(hello);
    close_other_processes(hello);
  });
  for (auto& shard : node_.shards_)
    shard->executor().post([&shard = *shard, slot = hello.slot] { shard.parts().links.reconnected(slot); });
  from.reported_us = node_.clock_.monotonic_us();
  const std::size_t home = hello.shard % places_.size();
  home == from.executor ? read_after(from, hello.roster) : move(from, home, hello.roster);
  return false;
}

void PeerServer::take_relay(Incoming& from, Relay&& relay) {
  const NodeOptions& own = node_.options_;
  if (relay.cluster_id.is_zero() || relay.cluster_id != places_[from.executor].cluster_id ||
      relay.seeds_hash != seeds_hash(from) || relay.to != own.self)
    return close(from, "it relays a client to another cluster or broker");
  node_.executors_[from.executor]->cancel(from.greeting_timer);
  from.closed = true;
  node_.executors_[from.executor]->post([this, &from, relay = std::move(relay)]() mutable {
    node_.events_.relayed(from.executor, std::move(from.connection), std::move(relay.user),
                          std::move(relay.groups), std::move(relay.remote));
    forget(from);
  });
}

// The executor that most of what comes is for: with as many shards on both sides nothing is handed over.
void PeerServer::move(Incoming& from, std::size_t executor, const SharedRoster& roster) {
  auto moved = std::make_unique<Incoming>();
  moved->executor = executor;
  moved->connection = from.connection->move_to(*node_.executors_[executor]);
  moved->slot = from.slot;
  moved->address = from.address;
  moved->folder = from.folder;
  moved->process = from.process;
  moved->cluster_id = from.cluster_id;
  moved->reported_us = from.reported_us;
  from.closed = true;
  forget(from);
  node_.executors_[executor]->post([this, executor, roster, moved = std::move(moved)]() mutable {
    if (has_room(executor, *moved->connection) && !is_stranger(*moved)) {
      read_after(*places_[executor].connections.emplace_back(std::move(moved)), roster);
    } else {
      node_.executors_[0]->post([this, slot = moved->slot] { node_.liveness_->lost(slot); });
    }
  });
}

void PeerServer::heard(Incoming& from) {
  const std::int64_t now = node_.clock_.monotonic_us();
  if (now - from.reported_us < node_.options_.heartbeat_us / 2) return;
  from.reported_us = now;
  node_.executors_[0]->post([this, slot = from.slot] { node_.liveness_->heard(slot); });
}

bool PeerServer::handle(Incoming& from, Frame&& frame) {
  if (const auto* hello = std::get_if<Hello>(&frame); hello != nullptr && from.slot == kNoNode)
    return greet(from, *hello);
  if (from.slot == kNoNode) {
    auto* relay = std::get_if<Relay>(&frame);
    relay != nullptr ? take_relay(from, std::move(*relay)) : close(from, "did not say hello first");
    return false;
  }
  heard(from);
  if (auto* messages = std::get_if<RaftMessages>(&frame)) {
    deliver(std::move(*messages), from.executor);
  } else if (auto* leaderships = std::get_if<Leaderships>(&frame)) {
    node_.leader_relay().submit_from_peer(std::move(leaderships->leaderships));
  } else if (auto* snapshot = std::get_if<SnapshotTransfer>(&frame)) {
    Shard& shard = node_.shard(node_.shard_of(snapshot->log_id));
    shard.executor().post([&shard, snapshot = std::move(*snapshot)]() mutable {
      shard.parts().transfers.receive(std::move(snapshot));
    });
  } else if (auto* wanted = std::get_if<SnapshotWanted>(&frame)) {
    Shard& shard = node_.shard(node_.shard_of(wanted->log_id));
    shard.executor().post([&shard, wanted = *wanted] { shard.parts().transfers.piece_wanted(wanted); });
  } else if (auto* next = std::get_if<HeldWanted>(&frame)) {
    Shard& shard = node_.shard(node_.shard_of(next->log_id));
    shard.executor().post([&shard, wanted = *next] { shard.parts().transfers.held_wanted(wanted); });
  } else if (auto* held = std::get_if<HeldEntries>(&frame)) {
    Shard& shard = node_.shard(node_.shard_of(held->log_id));
    shard.executor().post([&shard, held = std::move(*held)] { shard.parts().transfers.receive_held(held); });
  } else if (auto* done = std::get_if<SnapshotDone>(&frame)) {
    Shard& shard = node_.shard(node_.shard_of(done->log_id));
    shard.executor().post([&shard, done = *done] { shard.parts().transfers.answered(done); });
  } else if (auto* call = std::get_if<Call>(&frame)) {
    Shard& shard = node_.shard(from.executor);
    shard.executor().post(
        [&shard, slot = from.slot, call = std::move(*call)] { shard.parts().calls.receive(slot, call); });
  } else if (auto* answer = std::get_if<Answer>(&frame)) {
    Shard& shard = node_.shard(Calls::shard_of(*answer, node_.shard_count()));
    shard.executor().post([&shard, answer = std::move(*answer)] { shard.parts().calls.receive(answer); });
  } else if (const auto* heartbeat = std::get_if<Heartbeat>(&frame)) {
    node_.executors_[0]->post(
        [this, slot = from.slot, token = heartbeat->founding] { node_.founding_->told(slot, token); });
  } else if (const auto* news = std::get_if<NewRoster>(&frame)) {
    read_after(from, news->roster);
    return false;
  } else {
    close(from, "unexpected frame");
    return false;
  }
  return true;
}

void PeerServer::deliver(RaftMessages&& frame, std::size_t executor) {
  std::vector<std::vector<RaftMessage>> by_shard(node_.shards_.size());
  for (RaftMessage& message : frame.messages)
    by_shard[node_.shard_of(message.log_id)].push_back(std::move(message));
  for (std::size_t i = 0; i < by_shard.size(); ++i) {
    if (by_shard[i].empty()) continue;
    Shard& shard = *node_.shards_[i];
    if (i == executor) {
      shard.parts().loop.receive(std::move(by_shard[i]));
    } else {
      shard.executor().post([&shard, messages = std::move(by_shard[i])]() mutable {
        shard.parts().loop.receive(std::move(messages));
      });
    }
  }
}

}  // namespace kontiki::multiraft
