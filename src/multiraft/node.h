// Node: the raft side of one broker: its shards, the peer listener, and the messages between brokers beside
// raft (liveness, leader announcements, calls). The broker talks to replicas through Shard and to other brokers
// through Node.
//
// Owned by the broker. Built before the executors run; each Shard is then used on its own executor only.
// Node's own functions run on shard 0's executor unless they say otherwise.
#pragma once

#include "env/clock.h"
#include "env/disk.h"
#include "env/network.h"
#include "multiraft/disk_room.h"
#include "multiraft/leadership/leader_relay.h"
#include "multiraft/leadership/leader_table.h"
#include "multiraft/peers/admission.h"
#include "multiraft/peers/founding.h"
#include "multiraft/peers/liveness.h"
#include "multiraft/peers/peer_server.h"
#include "multiraft/peers/transport.h"
#include "multiraft/shard.h"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::multiraft {

class Node {
 public:
  // Opens the stores under `options.dir` and starts to listen and to connect. `executors`: one per shard.
  static Result<std::unique_ptr<Node>, storage::Error> open(env::Clock& clock, env::Disk& disk,
                                                            env::Network& network,
                                                            std::vector<env::Executor*> executors,
                                                            const NodeOptions& options, NodeEvents& events);
  ~Node();

  const NodeOptions& options() const { return options_; }
  // Of this node's data: differs from any other node's, and from its own before any part of it was lost.
  const Uuid& incarnation() const { return incarnation_; }
  // Before this node has registered. It counts from the next Admission::set_roster() on.
  void set_incarnation(const Uuid& incarnation) { incarnation_ = incarnation; }
  const Uuid& cluster_id() const { return cluster_id_; }  // zero until known
  Admission& admission() { return *admission_; }
  // The log that all seeds begin together was created; see Origin::kFounding.
  Founding& founding() { return *founding_; }
  LeaderRelay& leader_relay() { return leader_relay_; }
  std::size_t shard_count() const { return shards_.size(); }
  Shard& shard(std::size_t i) { return *shards_[i]; }
  // Callable from everywhere.
  std::size_t shard_of(LogId log_id) const { return shard_of_log(log_id, shard_count()); }

  // Begins to listen for peers (kAddressInUse...) and to connect to them. Call once the replicas that exist are
  // created.
  Result<void, env::NetworkError> start();

  // The cluster's id, once known: peers of another cluster are refused from then on.
  void set_cluster_id(const Uuid& id);
  // Which broker is registered at a seed, for good: whoever says otherwise is refused from then on.
  void set_broker(NodeId slot, NodeId broker);
  // All other brokers that are registered and are no seeds: they are spoken to from now on, and who was one
  // is not.
  void set_joined(const std::vector<JoinedBroker>& brokers) { liveness_->set_joined(brokers); }

  // What another broker's disk takes by now, or this one's.
  void set_room(NodeId broker, DiskRoom room);

  // The disk can take so many bytes more without a risk of filling up.
  void set_headroom(std::uint64_t bytes);
  // `grown` runs on shard 0 whenever a shard has written much (DiskRooms::on_growth).
  void on_growth(const std::function<void()>& grown);
  // `found` runs for each shard whose log finds no room on the disk.
  void look_for_waiting_logs(const std::function<void()>& found);

  // Asks another node: `request` arrives at its NodeEvents::call; `done` gets the answer, or nothing when the
  // node cannot be reached, its connection breaks, or it does not answer within `timeout_us`.
  void call(NodeId node, const Slice& request, std::int64_t timeout_us, CallDone done);

  // Ends all connections with the broker, and drops what they hold. Both sides then connect anew.
  void reconnect(NodeId broker);

  // The first bytes of a connection to the peer address of `node` that goes on in the Kafka protocol.
  std::vector<Slice> relay_frame(NodeId node, const std::string& user, const std::vector<std::string>& groups,
                                 const std::string& remote) const;

  // Stops listening and every shard (each on its own executor), then runs `done` on shard 0.
  void close(env::Task done);

  // Nodes that answer at the moment, itself included (broker ids, sorted).
  std::vector<NodeId> alive() const;
  // The broker behind a seed slot (NodeId below -1) or a broker id itself; kNoNode while it has not been
  // heard of.
  NodeId broker_of(NodeId member) const;
  // The seed slot at which another broker was met; kNoNode likewise.
  NodeId slot_of(NodeId broker) const { return liveness_->slot_of(broker); }
  // The data folder that another broker had when it was last met.
  std::optional<Uuid> folder_of(NodeId broker) const { return liveness_->folder_of(broker); }

 private:
  friend class Admission;
  friend class PeerServer;
  friend class Liveness;
  friend class Shard;
  friend class Founding;
  Node(env::Clock& clock, env::Network& network, std::vector<env::Executor*> executors,
       const NodeOptions& options, NodeEvents& events);

  Introduction introduction(std::size_t shard) const;
  std::uint64_t seeds_hash() const;
  void fail_calls(NodeId slot);

  env::Clock& clock_;
  env::Network& network_;
  std::vector<env::Executor*> executors_;
  const NodeOptions options_;
  NodeEvents& events_;
  std::vector<std::unique_ptr<Shard>> shards_;
  LeaderRelay leader_relay_;
  std::unique_ptr<Admission> admission_;
  std::unique_ptr<Liveness> liveness_;
  std::unique_ptr<Founding> founding_;
  std::unique_ptr<PeerServer> server_;
  std::uint64_t process_ = 0;  // differs for every start
  Uuid cluster_id_;
  Uuid incarnation_;
};

}  // namespace kontiki::multiraft
