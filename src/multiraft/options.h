// The options of a node at its start, and the events that it reports to the broker.
#pragma once

#include "base/uuid.h"
#include "env/network.h"
#include "model/ids.h"
#include "multiraft/leadership/leader_table.h"
#include "multiraft/peers/roster.h"
#include "storage/store.h"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::multiraft {

// Another node that this one talks to. A seed goes by its slot, which is known from the start, as its broker
// id is not; every other node goes by its broker id, here and wherever else a slot is asked for.
struct PeerAddress {
  NodeId slot;  // of a seed: below -1
  env::Address address;
  friend bool operator==(const PeerAddress&, const PeerAddress&) = default;
};

// A broker that is no seed, as it is registered: from then on nobody else passes for it.
struct JoinedBroker {
  NodeId id;
  env::Address address;
  Uuid folder;
  // One that comes with its id is this one, at another place, or with a new disk: but not both at once.
  bool may_be(const env::Address& its_address, const Uuid& its_folder) const {
    return address == its_address || folder == its_folder;
  }
  friend bool operator==(const JoinedBroker&, const JoinedBroker&) = default;
};

struct NodeOptions {
  NodeId self;                     // broker id, >= 0
  NodeId self_slot = NodeId(-2);   // its seed slot, below -1; `self` if it is no seed
  std::vector<PeerAddress> peers;  // the other seeds
  // Brokers that are no seeds, where they were when this node was last here. It looks for them there until
  // the metadata says more: their votes may be needed before any of that is known to be committed.
  std::vector<PeerAddress> joined;
  // The roster of the data folder. With one, `peers` and `joined` are empty. Without one, they, `self_slot` and
  // `seeds_hash` count until a roster comes.
  SharedRoster roster;
  // Addresses at which the node asks for a newer roster, until it has registered.
  std::vector<env::Address> contacts;
  // A seed without any data may found a new cluster with the others. If not, it waits for those that have it.
  bool may_found = true;
  // Peer protocol; none: no other node will ever come.
  std::optional<env::Address> listen;
  Uuid incarnation;              // of the data folder
  std::uint64_t seeds_hash = 0;  // all nodes must have been given the same seeds
  Uuid cluster_id;               // zero until known
  std::string dir;               // data folder; shard i keeps its store in <dir>/shard-<i>
  std::uint64_t seed = 1;        // of every choice by chance
  storage::Options storage;
  std::int64_t tick_us = 25'000;           // of replicas that need ticks
  std::int64_t heartbeat_us = 100'000;     // between each pair of nodes
  std::int64_t peer_silence_us = 500'000;  // silent for so long = down
  std::int64_t upkeep_us = 1'000'000;      // retention and the store's upkeep
  std::int64_t clock_window_ms = 300'000;  // what the wall clock says counts once it has lasted for so long
  std::int64_t known_time_ms = 0;          // that an earlier run has settled for: settled_clock.h
  // That one task of a shard deals with: heartbeats and all other replicas' work run between two. A replica takes
  // some microseconds, and who is silent for peer_silence_us is given up.
  std::size_t replicas_at_once = 256;
  // Unsent to one peer by one shard; raft messages beyond are dropped.
  std::size_t link_bytes_max = 64u << 20;
  std::size_t catch_up_bytes_max = 2u << 20;      // to one peer by one shard; see catch_up_window.h
  std::size_t paced_entries_min = 48;             // of a flush; see flush_pacer.h
  std::size_t uncommitted_bytes_max = 64u << 20;  // per replica; proposals beyond get kBusy
  // To replicas that are being filled, all together; what is written meanwhile comes on top.
  std::size_t learner_bytes_per_second = 64u << 20;
  std::size_t snapshot_bytes = 64u << 20;  // state machines are saved after so many applied bytes
  // Of a saved state that are sent at once; the next ones when the member asks for them, so that the messages
  // of others come through in between.
  std::size_t snapshot_piece_bytes = 512u << 10;
};

using CallDone = std::move_only_function<void(std::optional<Slice> answer)>;  // see Node::call()

// Told to the broker. Each function says on which shard it runs; none may block.
class NodeEvents {
 public:
  virtual ~NodeEvents() = default;
  // On the shard of the log: a leader was announced.
  virtual void leadership_changed(std::size_t shard, const Leadership& leadership) = 0;
  // On shard 0, for each log: a task that is posted from now on finds this leader in the table of any shard.
  virtual void leadership_shared(const Leadership& leadership) = 0;
  // On shard 0: a node came or went, or its broker id became known.
  virtual void nodes_changed() = 0;
  // On shard 0: another node has sent its roster. Nothing that it sent later has been read yet.
  virtual void roster_offered(const SharedRoster& /*roster*/, RosterSource /*source*/) {}
  // On `shard`: another node calls. `reply` may be used later, once, on that shard.
  using Reply = std::move_only_function<void(const Slice& answer)>;
  virtual void call(std::size_t shard, const Slice& request, Reply reply) = 0;
  // On `shard`: another node has opened a Kafka connection for one of its clients (frame.h, Relay).
  virtual void relayed(std::size_t shard, std::unique_ptr<env::Connection> connection, std::string user,
                       std::vector<std::string> groups, std::string remote) = 0;
};

}  // namespace kontiki::multiraft
