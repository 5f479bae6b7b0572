// PeerServer: the incoming side of the peer protocol. Checks each connection, decodes its frames, and hands
// the messages to their shards. Each connection lives on one executor; there are no locks, shards are reached
// by posting.
#pragma once

#include "env/network.h"
#include "multiraft/options.h"
#include "multiraft/peers/admission.h"
#include "multiraft/peers/frame.h"

#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <vector>

namespace kontiki::multiraft {

class Node;

class PeerServer {
 public:
  explicit PeerServer(Node& node);
  ~PeerServer();

  Result<void, env::NetworkError> start();
  void stop_listening() { listener_.reset(); }
  // On `executor`: the bytes that the peer's present connections have brought there.
  std::uint64_t received_bytes(std::size_t executor, NodeId slot) const;
  // All are carried out on every executor, later.
  void abandon(NodeId slot, const char* why = "silent for too long");  // closes the peer's connections
  // Tells Liveness that the peer was heard if a part of a frame has come: a large one may take seconds.
  void look_for_signs(NodeId slot);
  void set_cluster_id(const Uuid& id);
  // The metadata here is whole. As long as no cluster is known, that is a new one.
  void set_whole();
  void set_broker(NodeId slot, NodeId broker);  // see Node, as for the next two
  void set_joined(const JoinedBroker& broker);
  void remove_joined(NodeId broker);  // and closes its connections
  // It alone decides from now on, and the connections of all others are closed.
  void set_admitted(const std::shared_ptr<const Admitted>& admitted);

 private:
  struct Incoming;
  struct Place {  // what belongs to one executor
    std::list<std::unique_ptr<Incoming>> connections;
    Uuid cluster_id;
    std::shared_ptr<const Admitted> admitted;  // null without a roster; the next three count until then
    bool is_whole = false;
    std::map<NodeId, NodeId> brokers;       // by slot; the registered ones
    std::map<NodeId, JoinedBroker> joined;  // those of them that are no seeds
    std::uint64_t pauses = 0;
  };

  bool is_stranger(const Incoming& from) const;
  void close_strangers(std::size_t executor);
  void close_other_processes(const Hello& hello);
  bool has_room(std::size_t executor, const env::Connection& connection) const;
  void accepted(std::size_t executor, std::unique_ptr<env::Connection> connection);
  void read(Incoming& from);
  void close(Incoming& from, std::string_view why);
  void forget(Incoming& from);
  // False if the caller must not read on: the connection is closed, pauses, or lives on elsewhere.
  bool greet(Incoming& from, const Hello& hello);
  void refuse(Incoming& from, const Hello& hello, HelloReply reply);
  void read_after(Incoming& from, const SharedRoster& roster);
  void take_relay(Incoming& from, Relay&& relay);
  void move(Incoming& from, std::size_t executor, const SharedRoster& roster);
  std::string objection(const Incoming& from, const Hello& hello) const;
  std::string objection_by_seeds(const Incoming& from, const Hello& hello) const;
  std::uint64_t seeds_hash(const Incoming& from) const;
  void heard(Incoming& from);
  bool handle(Incoming& from, Frame&& frame);
  void deliver(RaftMessages&& messages, std::size_t executor);

  Node& node_;
  std::unique_ptr<env::Listener> listener_;
  std::vector<Place> places_;  // one per executor, touched only there
};

}  // namespace kontiki::multiraft
