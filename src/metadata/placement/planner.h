// Planner: decides which replicas move to which brokers, for healing, for balancing and for `kontiki cluster spread`.
// New partitions are placed by placement.h. A function of its inputs that runs in short steps, so that a shard can
// plan for a hundred thousand partitions between its other work. See docs/design/repair.md.
//
// Use: add() each partition, topic by topic; set_size() for each replica; step() until it returns true.
#pragma once

#include "metadata/types.h"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace kontiki::metadata {

// A broker that replicas may stay on. Replicas on any other broker have to leave.
struct Shelf {
  enum class Takes : std::uint8_t { kNothing, kHealing, kAll };
  NodeId node;
  std::string rack;  // empty: none
  Takes takes = Takes::kAll;
  // Free bytes above the floor at which it refuses messages; not positive if it does. None: unknown, so no limit.
  std::optional<std::int64_t> free_bytes = {};
  bool is_filling = false;  // balancing has begun to give it its share
};

// The first three each include those before them. A later one waits until healing has nothing to move.
enum class Goal : std::uint8_t {
  kHeal,  // one replica of each partition leaves a broker that is no shelf, or the partition gets those that it lacks
  kRacks,    // the replicas of each partition are even over the racks
  kBalance,  // nearly full brokers give replicas away, and brokers with far less than their share get some
  kSpread,   // all replicas are on shelves and even over the racks, and they and the preferred leads are even
};

enum class Cause : std::uint8_t { kLeaves, kRacks, kFullDisk, kShare };
enum class Obstacle : std::uint8_t { kNoMajority, kNoBroker, kNoRoom };

class Planner {
 public:
  struct Traits {
    bool begins_topic = false;
    bool has_majority = true;
    bool may_balance = true;
    bool has_lost_rack = false;  // to healing; it gets the rack back even without may_balance
  };
  struct Move {
    std::size_t partition = 0;  // counts the calls of add()
    Replicas before;
    Replicas after;
    Cause cause = Cause::kLeaves;  // of its last change
  };
  struct Skipped {  // a replica that should leave and cannot
    std::size_t partition = 0;
    NodeId node;
    Obstacle obstacle = Obstacle::kNoBroker;
  };

  Planner(std::vector<Shelf> shelves, Goal goal);

  void reserve(std::size_t partitions);
  // The preferred leader comes first. kNoNode stands for a replica that the partition lacks.
  void add(const Replicas& replicas, const Traits& traits);
  // A partition is as large as its largest copy, also on a broker that is none of its replicas.
  void set_size(std::size_t partition, NodeId node, std::int64_t bytes);
  void close(NodeId node);      // it takes nothing, and gives nothing away
  void keep_full(NodeId node);  // it gives nothing away for lack of room
  bool step();                  // takes about a millisecond

  std::size_t size() const { return partitions_.size(); }
  std::int64_t bytes_of(std::size_t partition) const { return partitions_[partition].bytes; }
  // The bytes of its replicas and its free bytes. A move that frees its space leaves this sum as it is.
  std::optional<std::int64_t> capacity_of(NodeId node) const;
  // These are complete when step() has returned true. No move puts a partition into fewer racks, unless a replica leaves.
  std::deque<Move>& moves() { return moves_; }
  const std::deque<Skipped>& skipped() const { return skipped_; }
  bool was_nearly_full(NodeId node) const;
  bool has_balanced() const { return !within_topic_; }  // false if the goal or healing kept it from that

 private:
  static constexpr std::size_t kElsewhere = SIZE_MAX;  // a broker that is no shelf
  enum class Pass : std::uint8_t {
    kCount,
    kClear,
    kRacks,
    kRelieveLarge,
    kRelieveAny,
    kEven,
    kLeads,
    kCollect,
    kDone
  };
  struct Load {
    std::int64_t replicas = 0;
    std::int64_t leads = 0;
  };
  struct Broker {
    Shelf shelf;
    std::size_t rack = 0;
    Load all = {};
    Load of_topic = {};             // of the topic that the pass is in
    std::int64_t stored_bytes = 0;  // as measured
    std::int64_t taken_bytes = 0;   // when all moves to it are complete, and none from it
    std::int64_t proven_bytes = 0;  // of the fullest broker whose replicas would all fit here
    std::int64_t given_bytes = 0;
    std::size_t given = 0;
    bool was_nearly_full = false;
    bool may_give = true;
    bool wants_share = false;
  };
  struct Slot {
    NodeId node;
    std::size_t broker = kElsewhere;
  };
  struct Partition {
    std::size_t first = 0;  // of its slots
    std::size_t count = 0;
    std::int64_t bytes = 0;
    Traits traits = {};
    std::optional<Cause> cause = {};  // none: it is unchanged
  };

  void visit(std::size_t number);
  void enter_topic(std::size_t first);
  void end_pass();
  void begin_pass(Pass pass);
  void find_proven_bytes();
  void begin_balancing();
  void clear_elsewhere(std::size_t number);
  void spread_over_racks(Partition& partition);
  void relieve(Partition& partition);
  void even_out(Partition& partition);
  void change_lead(Partition& partition);
  void collect(std::size_t number);

  std::span<Slot> slots_of(const Partition& partition) {
    return std::span(slots_).subspan(partition.first, partition.count);
  }
  std::size_t broker_of(NodeId node) const;
  bool may_take(const Partition& partition, std::size_t broker, Shelf::Takes needed) const;
  bool has_room_for_lacking(const Partition& partition) const;
  static bool fits(const Broker& broker, std::int64_t bytes);
  static bool fits_for_safety(const Broker& broker, std::int64_t bytes);
  std::size_t rack_mates(const Partition& partition, std::size_t replica, std::size_t broker) const;
  bool gains_rack(const Partition& partition, std::size_t replica, std::size_t broker) const;
  bool loses_rack(const Partition& partition, std::size_t replica, std::size_t broker) const;
  std::int64_t range() const;
  void count(const Slot& slot, bool leads, std::int64_t change);
  void put(Partition& partition, std::size_t replica, std::size_t broker, Cause cause);
  void lead(Partition& partition, std::size_t replica);

  const Goal goal_;
  std::vector<Broker> brokers_;
  std::map<NodeId, std::size_t> places_;  // in brokers_
  std::vector<Partition> partitions_;
  std::vector<Slot> slots_;
  std::vector<NodeId> before_;  // the slots as they were added

  Pass pass_ = Pass::kCount;
  std::size_t next_ = 0;      // partition of this pass
  bool has_changed_ = false;  // in this pass
  bool within_topic_ = true;  // only changes that also make the topic itself more even
  std::int64_t slack_ =
      0;  // a move may join brokers that differ by so much less than the fullest and the emptiest
  std::deque<Move> moves_;
  std::deque<Skipped> skipped_;
};

}  // namespace kontiki::metadata
