// Planner: the decision about one partition, in each of its passes.
#include "metadata/placement/planner.h"

#include <algorithm>
#include <tuple>

namespace kontiki::metadata {
namespace {

// Of a broker's capacity. The gap between the two keeps a replica from going back and forth.
constexpr std::int64_t kTakesUpToPercent = 80;
constexpr std::int64_t kGivesFromPercent = 90;
// A broker gives so many away in one plan. The next plan sees whether that has freed anything.
constexpr std::size_t kGivenAtOnceMax = 16;

bool is_above(std::int64_t percent, std::int64_t bytes, std::int64_t stored_bytes, std::int64_t free_bytes) {
  return bytes > (stored_bytes + std::max<std::int64_t>(free_bytes, 0)) / 100 * percent;
}

}  // namespace

bool Planner::fits(const Broker& broker, std::int64_t bytes) {
  const std::optional<std::int64_t>& free_bytes = broker.shelf.free_bytes;
  return !free_bytes || (*free_bytes > 0 && !is_above(kTakesUpToPercent, broker.taken_bytes + bytes,
                                                      broker.stored_bytes, *free_bytes));
}

// A missing replica or rack is worse than a disk that is as full as another broker's.
bool Planner::fits_for_safety(const Broker& broker, std::int64_t bytes) {
  return fits(broker, bytes) ||
         (broker.proven_bytes > 0 && broker.taken_bytes + bytes <= broker.proven_bytes);
}

// Apart from its room.
bool Planner::may_take(const Partition& partition, std::size_t broker, Shelf::Takes needed) const {
  if (brokers_[broker].shelf.takes < needed) return false;
  for (std::size_t i = partition.first; i < partition.first + partition.count; ++i)
    if (slots_[i].broker == broker) return false;
  return true;
}

// The other replicas in the rack of `broker`, if that stood in the place of `replica`.
std::size_t Planner::rack_mates(const Partition& partition, std::size_t replica, std::size_t broker) const {
  std::size_t mates = 0;
  for (std::size_t i = 0; i < partition.count; ++i) {
    const std::size_t other = slots_[partition.first + i].broker;
    if (i != replica && other != kElsewhere && brokers_[other].rack == brokers_[broker].rack) ++mates;
  }
  return mates;
}

// A broker without a rack may stand anywhere. So nothing moves while a rolling restart names the first rack.
bool Planner::gains_rack(const Partition& partition, std::size_t replica, std::size_t broker) const {
  const std::size_t from = slots_[partition.first + replica].broker;
  const bool are_named = !brokers_[from].shelf.rack.empty() && !brokers_[broker].shelf.rack.empty();
  return (are_named || partition.traits.has_lost_rack) &&
         rack_mates(partition, replica, broker) < rack_mates(partition, replica, from);
}

bool Planner::loses_rack(const Partition& partition, std::size_t replica, std::size_t broker) const {
  return rack_mates(partition, replica, broker) >
         rack_mates(partition, replica, slots_[partition.first + replica].broker);
}

void Planner::find_proven_bytes() {
  for (Broker& broker : brokers_) {
    const std::int64_t free_bytes = broker.shelf.free_bytes.value_or(0);
    for (const Broker& other : brokers_)
      if (free_bytes > 0 && other.taken_bytes < broker.stored_bytes + free_bytes)
        broker.proven_bytes = std::max(broker.proven_bytes, other.taken_bytes);
  }
}

void Planner::begin_balancing() {
  std::int64_t replicas = 0;
  std::int64_t takers = 0;
  for (const Broker& broker : brokers_) {
    replicas += broker.all.replicas;
    takers += broker.shelf.takes == Shelf::Takes::kNothing ? 0 : 1;
  }
  for (Broker& broker : brokers_) {
    const Shelf& shelf = broker.shelf;
    const bool has_far_less = 3 * broker.all.replicas * takers < 2 * replicas;
    broker.wants_share = shelf.takes == Shelf::Takes::kAll && fits(broker, 0) &&
                         (goal_ == Goal::kSpread || shelf.is_filling || has_far_less);
    broker.was_nearly_full = shelf.free_bytes && is_above(kGivesFromPercent, broker.taken_bytes,
                                                          broker.stored_bytes, *shelf.free_bytes);
  }
}

// Two replicas would stop when either broker does, so a partition gets all that it lacks, or none.
bool Planner::has_room_for_lacking(const Partition& partition) const {
  std::int64_t lacking = 0;
  for (std::size_t i = partition.first; i < partition.first + partition.count; ++i)
    if (slots_[i].node == kNoNode) ++lacking;
  for (std::size_t to = 0; to < brokers_.size() && lacking > 0; ++to)
    if (may_take(partition, to, Shelf::Takes::kHealing) && fits_for_safety(brokers_[to], partition.bytes))
      --lacking;
  return lacking == 0;
}

void Planner::clear_elsewhere(std::size_t number) {
  Partition& partition = partitions_[number];
  const auto skip = [&](NodeId node, Obstacle obstacle) {
    skipped_.push_back({number, node, obstacle});
    partition.traits = {.begins_topic = partition.traits.begins_topic, .may_balance = false};
  };
  if (goal_ != Goal::kSpread && !has_room_for_lacking(partition)) return skip(kNoNode, Obstacle::kNoRoom);
  for (std::size_t replica = 0; replica < partition.count; ++replica) {
    const Slot leaving = slots_of(partition)[replica];
    if (leaving.broker != kElsewhere) continue;
    Obstacle obstacle = partition.traits.has_majority ? Obstacle::kNoBroker : Obstacle::kNoMajority;
    std::size_t best = kElsewhere;
    std::tuple<std::size_t, bool, std::int64_t, std::int64_t> best_key;
    for (std::size_t to = 0; to < brokers_.size() && partition.traits.has_majority; ++to) {
      if (!may_take(partition, to, Shelf::Takes::kHealing)) continue;
      obstacle = Obstacle::kNoRoom;
      if (!fits_for_safety(brokers_[to], partition.bytes)) continue;
      const std::tuple key(rack_mates(partition, replica, to), !fits(brokers_[to], partition.bytes),
                           brokers_[to].all.replicas, brokers_[to].of_topic.replicas);
      if (best == kElsewhere || key < best_key) std::tie(best, best_key) = std::pair(to, key);
    }
    if (best == kElsewhere) return skip(leaving.node, obstacle);
    put(partition, replica, best, Cause::kLeaves);
    if (goal_ != Goal::kSpread && leaving.node != kNoNode) return;
  }
}

// Moves one replica to a rack that has at least two fewer.
void Planner::spread_over_racks(Partition& partition) {
  if (!partition.traits.may_balance && !partition.traits.has_lost_rack) return;
  const std::span<Slot> slots = slots_of(partition);
  std::size_t from = kElsewhere;
  std::size_t to = kElsewhere;
  std::tuple<std::size_t, bool, std::int64_t> best_key;
  for (std::size_t replica = 0; replica < slots.size(); ++replica) {
    const std::size_t here = slots[replica].broker;
    const std::size_t mates = here == kElsewhere ? 0 : rack_mates(partition, replica, here);
    for (std::size_t broker = 0; broker < brokers_.size() && mates > 0; ++broker) {
      const Broker& there = brokers_[broker];
      if (!gains_rack(partition, replica, broker) || !may_take(partition, broker, Shelf::Takes::kAll))
        continue;
      if (!fits_for_safety(there, partition.bytes)) continue;
      const std::tuple key(mates - rack_mates(partition, replica, broker), fits(there, partition.bytes),
                           brokers_[here].all.replicas - there.all.replicas);
      if (to == kElsewhere || key >= best_key)
        std::tie(from, to, best_key) = std::tuple(replica, broker, key);
    }
  }
  if (to != kElsewhere) put(partition, from, to, Cause::kRacks);
}

// The replicas that are larger than the broker's mean go first.
void Planner::relieve(Partition& partition) {
  if (!partition.traits.may_balance || partition.cause || partition.bytes == 0) return;
  for (std::size_t replica = 0; replica < partition.count; ++replica) {
    Broker& from = brokers_[slots_of(partition)[replica].broker];
    const std::int64_t kept_bytes = from.taken_bytes - from.given_bytes;
    if (!from.was_nearly_full || !from.may_give || from.given == kGivenAtOnceMax) continue;
    if (!is_above(kTakesUpToPercent, kept_bytes, from.stored_bytes, from.shelf.free_bytes.value_or(0)))
      continue;
    if (pass_ == Pass::kRelieveLarge && partition.bytes < kept_bytes / from.all.replicas) continue;
    std::size_t to = kElsewhere;
    for (std::size_t broker = 0; broker < brokers_.size(); ++broker) {
      if (!may_take(partition, broker, Shelf::Takes::kAll) || !fits(brokers_[broker], partition.bytes))
        continue;
      if (loses_rack(partition, replica, broker)) continue;
      if (to == kElsewhere || brokers_[broker].taken_bytes < brokers_[to].taken_bytes) to = broker;
    }
    if (to == kElsewhere) continue;
    ++from.given;
    from.given_bytes += partition.bytes;
    return put(partition, replica, to, Cause::kFullDisk);
  }
}

// Moves a replica to a broker that has at least two less, if there is one.
void Planner::even_out(Partition& partition) {
  if (!partition.traits.may_balance || (partition.cause && goal_ != Goal::kSpread)) return;
  const std::span<Slot> slots = slots_of(partition);
  std::size_t from = kElsewhere;
  std::size_t to = kElsewhere;
  std::int64_t most = std::max<std::int64_t>(2, range() - slack_);
  for (std::size_t replica = 0; replica < slots.size(); ++replica) {
    const Broker& here = brokers_[slots[replica].broker];
    for (std::size_t broker = 0; broker < brokers_.size(); ++broker) {
      const Broker& there = brokers_[broker];
      const std::int64_t difference = here.all.replicas - there.all.replicas;
      // Of equals the last replica, so that the preferred leader stays.
      if (!there.wants_share || difference < most || (difference == most && replica == from)) continue;
      if (within_topic_ && here.of_topic.replicas <= there.of_topic.replicas) continue;
      if (!may_take(partition, broker, Shelf::Takes::kAll) || !fits(there, partition.bytes)) continue;
      if (!loses_rack(partition, replica, broker))
        std::tie(from, to, most) = std::tuple(replica, broker, difference);
    }
  }
  if (to == kElsewhere) return;
  put(partition, from, to, Cause::kShare);
  // Balancing changes the preferred leader only of a partition that moves anyway.
  if (goal_ != Goal::kSpread && brokers_[slots[0].broker].all.leads - brokers_[to].all.leads >= 2)
    lead(partition, from);
}

// Prefers another of the replicas as leader, if it leads two partitions less.
void Planner::change_lead(Partition& partition) {
  if (!partition.traits.may_balance) return;
  const std::span<Slot> slots = slots_of(partition);
  const Broker& leader = brokers_[slots[0].broker];
  std::size_t best = 0;
  for (std::size_t replica = 1; replica < slots.size(); ++replica) {
    const Broker& other = brokers_[slots[replica].broker];
    if (within_topic_ && leader.of_topic.leads <= other.of_topic.leads) continue;
    if (other.all.leads < brokers_[slots[best].broker].all.leads) best = replica;
  }
  if (leader.all.leads - brokers_[slots[best].broker].all.leads >= 2) lead(partition, best);
}

}  // namespace kontiki::metadata
