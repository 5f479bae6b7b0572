// Founding: the seeds of a new cluster agree that all of them are new, so that none can have forgotten a
// vote. Each starts the metadata's replica in doubt. The doubt is named by the data folders of all seeds, and
// settled when every seed has sent the same name. See "Founding" in docs/design/consensus.md.
//
// Owned by Node; runs on shard 0, where the replica is. PeerServer reports peers to it, and Liveness asks it.
#pragma once

#include "base/uuid.h"
#include "env/network.h"
#include "model/ids.h"

#include <cstdint>
#include <optional>
#include <vector>

namespace kontiki::multiraft {

class Node;
class Replica;

class Founding {
 public:
  // The token of a member that has not heard of all seeds yet.
  static constexpr std::uint64_t kUnnamed = 1;

  explicit Founding(Node& node);

  // The replica, if this node has it; it may have been founded long ago.
  void begin(LogId log_id);
  // A seed has this data folder.
  void met(NodeId slot, const Uuid& incarnation);
  // Another broker belongs to a cluster. So that is there, and a seed without data has lost it.
  void met_cluster(const Uuid& id);
  // A broker that joined another cluster was refused, and has the same seeds as this one.
  void met_former_cluster(const Uuid& id);
  // That cluster, while its brokers keep connecting to this only seed, which has lost its data. Else zero.
  Uuid former_cluster() const { return former_ticks_left_ > 0 ? former_cluster_ : Uuid(); }
  // What a seed calls its founding; 0: nothing yet.
  void told(NodeId slot, std::uint64_t token);
  // The other seeds that have not been heard of, while this one waits for all of them to found a cluster.
  std::vector<env::Address> unheard();
  // What this node may tell: it is durable.
  std::uint64_t token();
  // About every heartbeat: says why it does not go on.
  void tick();

 private:
  struct Seed {
    NodeId slot;
    env::Address address;
    std::optional<Uuid> incarnation;
    std::uint64_t token = 0;
  };
  Replica* replica();
  bool is_open();
  void advance();

  Node& node_;
  std::vector<Seed> seeds_;  // the others
  LogId log_id_ = LogId(0);
  bool begun_ = false;
  bool is_whole_ = false;  // and the peer server was told so
  Uuid lost_cluster_;      // zero: none is known
  std::uint32_t ticks_ = 0;
  Uuid former_cluster_;
  std::uint32_t former_ticks_left_ = 0;
};

}  // namespace kontiki::multiraft
