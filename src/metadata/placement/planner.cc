// Planner: its inputs, the order of its passes, and its accounts. planner_passes.cc has the decisions.
#include "metadata/placement/planner.h"

#include <algorithm>
#include <limits>
#include <utility>

namespace kontiki::metadata {
namespace {

constexpr std::size_t kPlanPairsPerStep = 16'384;  // of a partition and a broker

}  // namespace

Planner::Planner(std::vector<Shelf> shelves, Goal goal) : goal_(goal) {
  std::map<std::string, std::size_t> racks;
  for (Shelf& shelf : shelves) {
    places_.emplace(shelf.node, brokers_.size());
    const std::size_t rack = racks.emplace(shelf.rack, racks.size()).first->second;
    brokers_.push_back({.shelf = std::move(shelf), .rack = rack});
  }
}

std::size_t Planner::broker_of(NodeId node) const {
  const auto place = places_.find(node);
  return place == places_.end() ? kElsewhere : place->second;
}

void Planner::reserve(std::size_t partitions) {
  partitions_.reserve(partitions);
  slots_.reserve(3 * partitions);
  before_.reserve(3 * partitions);
}

void Planner::add(const Replicas& replicas, const Traits& traits) {
  partitions_.push_back({.first = slots_.size(), .count = replicas.size(), .traits = traits});
  for (const NodeId node : replicas) slots_.push_back({node, broker_of(node)});
  before_.insert(before_.end(), replicas.begin(), replicas.end());
}

void Planner::set_size(std::size_t partition, NodeId node, std::int64_t bytes) {
  if (bytes <= 0) return;
  Partition& sized = partitions_[partition];
  sized.bytes = std::max(sized.bytes, bytes);
  for (const Slot& slot : slots_of(sized))
    if (slot.node == node && slot.broker != kElsewhere) brokers_[slot.broker].stored_bytes += bytes;
}

void Planner::close(NodeId node) {
  keep_full(node);
  if (const std::size_t broker = broker_of(node); broker != kElsewhere)
    brokers_[broker].shelf.takes = Shelf::Takes::kNothing;
}

void Planner::keep_full(NodeId node) {
  if (const std::size_t broker = broker_of(node); broker != kElsewhere) brokers_[broker].may_give = false;
}

std::optional<std::int64_t> Planner::capacity_of(NodeId node) const {
  const std::size_t place = broker_of(node);
  if (place == kElsewhere) return std::nullopt;
  const Broker& broker = brokers_[place];
  if (!broker.shelf.free_bytes) return std::nullopt;
  return broker.stored_bytes + *broker.shelf.free_bytes;
}

bool Planner::was_nearly_full(NodeId node) const {
  const std::size_t broker = broker_of(node);
  return broker != kElsewhere && brokers_[broker].was_nearly_full;
}

// ---- passes ---------------------------------------------------------------------------------------------

bool Planner::step() {
  for (std::size_t left = 1 + kPlanPairsPerStep / (1 + brokers_.size()); left > 0 && pass_ != Pass::kDone;
       --left) {
    if (next_ == partitions_.size())
      end_pass();
    else
      visit(next_++);
  }
  return pass_ == Pass::kDone;
}

void Planner::visit(std::size_t number) {
  Partition& partition = partitions_[number];
  const bool needs_topic = pass_ == Pass::kClear || pass_ == Pass::kEven || pass_ == Pass::kLeads;
  if (needs_topic && (number == 0 || partition.traits.begins_topic)) enter_topic(number);
  switch (pass_) {
    case Pass::kCount:
      for (bool leads = true; const Slot& slot : slots_of(partition)) {
        count(slot, std::exchange(leads, false), 1);
        if (slot.broker != kElsewhere) brokers_[slot.broker].taken_bytes += partition.bytes;
      }
      return;
    case Pass::kClear:
      return clear_elsewhere(number);
    case Pass::kRacks:
      return spread_over_racks(partition);
    case Pass::kRelieveLarge:
    case Pass::kRelieveAny:
      return relieve(partition);
    case Pass::kEven:
      return even_out(partition);
    case Pass::kLeads:
      return change_lead(partition);
    case Pass::kCollect:
      return collect(number);
    case Pass::kDone:
      return;
  }
}

void Planner::enter_topic(std::size_t first) {
  for (Broker& broker : brokers_) broker.of_topic = {};
  for (std::size_t i = first; i < partitions_.size() && (i == first || !partitions_[i].traits.begins_topic);
       ++i)
    for (bool leads = true; const Slot& slot : slots_of(partitions_[i])) {
      const bool is_first = std::exchange(leads, false);
      if (slot.broker == kElsewhere) continue;
      ++brokers_[slot.broker].of_topic.replicas;
      if (is_first) ++brokers_[slot.broker].of_topic.leads;
    }
}

void Planner::begin_pass(Pass pass) {
  pass_ = pass;
  has_changed_ = false;
  const bool is_relief = pass == Pass::kRelieveLarge || pass == Pass::kRelieveAny;
  const bool is_idle = (pass == Pass::kEven && range() < 2) ||
                       (is_relief && std::ranges::none_of(brokers_, &Broker::was_nearly_full));
  next_ = is_idle ? partitions_.size() : 0;
}

// Each change of kRacks, kEven and kLeads makes a sum of squares smaller, so their repeats come to an end.
void Planner::end_pass() {
  switch (pass_) {
    case Pass::kCount:
      find_proven_bytes();
      begin_balancing();
      return begin_pass(Pass::kClear);
    case Pass::kClear:
      if (goal_ == Goal::kSpread) return begin_pass(Pass::kRacks);
      return begin_pass(goal_ == Goal::kHeal || has_changed_ ? Pass::kCollect : Pass::kRacks);
    case Pass::kRacks:
      if (goal_ == Goal::kSpread) return begin_pass(has_changed_ ? Pass::kRacks : Pass::kEven);
      return begin_pass(goal_ == Goal::kBalance ? Pass::kRelieveLarge : Pass::kCollect);
    case Pass::kRelieveLarge:
      return begin_pass(Pass::kRelieveAny);
    case Pass::kRelieveAny:
      return begin_pass(Pass::kEven);
    case Pass::kEven:
      // From the fullest broker to the emptiest, so that nothing moves twice. Where racks or room forbid that, between others.
      if (!has_changed_ && slack_ >= range() - 2) {
        slack_ = 0;
        if (goal_ == Goal::kSpread) return begin_pass(Pass::kLeads);
        break;
      }
      if (!has_changed_) slack_ = std::max(2 * slack_ + 1, range() / 16);
      return begin_pass(Pass::kEven);
    case Pass::kLeads:
      if (has_changed_) return begin_pass(Pass::kLeads);
      break;
    case Pass::kCollect:
    case Pass::kDone:
      return begin_pass(Pass::kDone);
  }
  begin_pass(std::exchange(within_topic_, false) ? Pass::kEven : Pass::kCollect);
}

void Planner::collect(std::size_t number) {
  const Partition& partition = partitions_[number];
  if (!partition.cause) return;
  Move move{.partition = number, .before = {}, .after = {}, .cause = *partition.cause};
  for (std::size_t i = partition.first; i < partition.first + partition.count; ++i) {
    if (before_[i] != kNoNode) move.before.push_back(before_[i]);
    if (slots_[i].node != kNoNode) move.after.push_back(slots_[i].node);
  }
  if (move.after != move.before) moves_.push_back(std::move(move));
}

// ---- accounts -------------------------------------------------------------------------------------------

// Between the fullest broker and the emptiest one that wants more.
std::int64_t Planner::range() const {
  std::int64_t most = 0;
  std::int64_t least = std::numeric_limits<std::int64_t>::max();
  for (const Broker& broker : brokers_) {
    most = std::max(most, broker.all.replicas);
    if (broker.wants_share) least = std::min(least, broker.all.replicas);
  }
  return most - std::min(least, most);
}

void Planner::count(const Slot& slot, bool leads, std::int64_t change) {
  if (slot.broker == kElsewhere) return;
  for (Load* load : {&brokers_[slot.broker].all, &brokers_[slot.broker].of_topic}) {
    load->replicas += change;
    if (leads) load->leads += change;
  }
}

void Planner::put(Partition& partition, std::size_t replica, std::size_t broker, Cause cause) {
  Slot& slot = slots_of(partition)[replica];
  count(slot, replica == 0, -1);
  slot = {brokers_[broker].shelf.node, broker};
  count(slot, replica == 0, 1);
  brokers_[broker].taken_bytes += partition.bytes;
  partition.cause = cause;
  has_changed_ = true;
}

void Planner::lead(Partition& partition, std::size_t replica) {
  const std::span<Slot> slots = slots_of(partition);
  count(slots[0], true, -1);
  count(slots[replica], false, -1);
  std::swap(slots[0], slots[replica]);
  count(slots[0], true, 1);
  count(slots[replica], false, 1);
  partition.cause = Cause::kShare;
  has_changed_ = true;
}

}  // namespace kontiki::metadata
