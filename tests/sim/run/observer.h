// Observer: looks into all running brokers at once, from outside of their time: their metadata, the roles and
// watermarks of their replicas, and the committed log of each, and hands it to the checkers. Reads through
// the product's own interfaces; disks do not fail meanwhile. Owned by the run.
#pragma once

#include "raft/invariants.h"
#include "sim/check/watch.h"
#include "sim/cluster/broker_cluster.h"

#include <cstdint>
#include <map>
#include <string>
#include <tuple>
#include <unordered_map>
#include <vector>

namespace kontiki::sim {

class Observer {
 public:
  // A partition as the newest metadata has it.
  struct Partition {
    LogId id;
    PartitionKey key;
    std::string name;                   // for people
    std::vector<std::size_t> replicas;  // nodes
  };
  // The whole committed log of one replica.
  struct Log {
    Offset start{0};
    Offset whole_from{0};  // held segments below may have gaps
    Offset end{0};
    std::map<Offset, BatchFacts> batches;
    std::vector<Slice> payloads;
  };

  Observer(Simulation& sim, BrokerCluster& cluster, Watch& watch)
      : sim_(sim), cluster_(cluster), watch_(watch) {}

  // Files are damaged on purpose: that a log cannot be read is no complaint, until the end.
  void expect_damage() { damage_expected_ = true; }

  void sample_metadata();
  std::uint64_t membership(std::size_t i, LogId log_id) const;
  void sample_watermarks();
  void sample_applied();  // for LockEnds
  void sample_logs();     // what is new in each
  void sample_cores();    // raft::ClusterInvariants of every group
  void sample_shares();   // the invariants of every share::Leader

  // For WholeLogs. A replica may drop records and die in the next moment, so the run calls sample_queues() after
  // every event. It looks at the partitions that the last find_queues() has found, on the node of that event.
  // It also reads that node's clock for Expiry.
  void find_queues();
  void sample_queues(bool are_clocks_right);

  std::vector<Partition> groups();
  // Empty, or what is wrong with the replica's log itself: a hole, an error.
  std::string read_log(std::size_t node, const Partition& group, Log& log);
  // What is on the node's disk, as after a loss of power, against the live state of its machines. To be asked
  // when all is quiet.
  std::string replay(std::size_t node);
  std::uint64_t segment_bytes(std::size_t node, const Partition& group);  // of its files, held or not

 private:
  // observer_held.cc. Both return what cannot be read.
  std::string read_held(std::size_t node, const Partition& group, Offset& from, Log* log);
  std::string judge_held(std::size_t node, const Partition& group);
  // Reads [from, to), as far as it is committed; with a `log`, it has to be. `from` is where it ended.
  std::string read(std::size_t node, const Partition& group, Offset& from, Offset to, Log* log);
  std::string replay(std::size_t node, std::size_t shard, storage::Store& store);
  struct Queue {
    LogId id;
    PartitionKey key;
    WholeLogs::Partition* whole = nullptr;
    std::size_t segment_bytes = 0;
  };
  void sample_queue(std::size_t node, const Queue& queue, bool are_clocks_right);
  bool may_observe(std::size_t node) { return cluster_.runs(node) && cluster_.node(node).running(); }

  Simulation& sim_;
  BrokerCluster& cluster_;
  Watch& watch_;
  bool damage_expected_ = false;
  std::vector<Queue> queues_;
  std::map<std::tuple<std::size_t, std::uint64_t, std::size_t>, Index> metadata_seen_;  // node, life, shard
  std::map<std::tuple<std::size_t, std::uint64_t, LogId>, Offset> log_seen_;            // node, life
  std::unordered_map<LogId, raft::ClusterInvariants> invariants_;
};

}  // namespace kontiki::sim
