// Controller: the members of the metadata's group, and the brokers to which this node speaks.
#include "base/log.h"
#include "broker/cluster/cluster_node.h"
#include "broker/cluster/controller.h"
#include "broker/cluster/folder_age.h"
#include "broker/cluster/links/silences.h"
#include "broker/cluster/placement/metadata_members.h"
#include "metadata/replay_levels.h"
#include "metadata/seeds.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>
#include <vector>

namespace kontiki::broker {
namespace {

constexpr std::int64_t kKeepSeedsTimeoutUs = 5'000'000;

}  // namespace

// It is registered as no seed, and is not about to become one: a new list may name it.
bool Controller::is_joined(const metadata::Node& node) const {
  return node.seed_slot == metadata::kNoSlot &&
         broker_.seeds().slot_of(node.peer_address) == metadata::kNoSlot;
}

// Tells the node with whom it speaks, and whom it refuses. Without a roster that goes by address: a slot is a position
// in the seeds of the registration.
void Controller::tell_node() {
  // Entries from before this start may tell of other seeds, and of a broker at an address that another
  // one has now. A node that refused that one could wait for ever for the entry that says so. An entry of the
  // leader's own term comes after all that.
  const Index applied = broker_.shard(0).cluster().applied();
  if (knows_brokers_ || replica_->leader() == kNoNode ||
      replica_->core().term_at(applied) != replica_->term())
    return;
  knows_brokers_ = true;
  broker_.follow_roster(ClusterNode::Metadata::kCurrent);
  if (broker_.node().admission().roster() != nullptr) return;
  std::vector<multiraft::JoinedBroker> joined;
  for (const auto& [id, node] : broker_.shard(0).cluster().nodes()) {
    for (const multiraft::PeerAddress& seed : broker_.node().options().peers)
      if (node.peer_address == seed.address.text()) broker_.node().set_broker(seed.slot, id);
    const auto address = env::parse_address(node.peer_address);
    if (is_joined(node) && id != broker_.options().node_id && address)
      joined.push_back({id, *address, node.incarnation});
  }
  broker_.node().set_joined(joined);
  broker_.keep_joined(joined);
}

// A seed that runs with this list must be registered with it, or it would lose its slot.
void Controller::keep_seeds() {
  const metadata::Cluster& cluster = broker_.shard(0).cluster();
  if (cluster.level() < metadata::kLevelOfKeptSeeds || !cluster.seeds().empty() || is_keeping_seeds_) return;
  if (!knows_brokers_ || broker_.node().admission().roster() != nullptr) return;
  for (const NodeId id : broker_.node().alive()) {
    const metadata::Node* node = cluster.node(id);
    const std::int32_t slot = metadata::Seeds::slot(member_of(id));
    if (node != nullptr && slot != metadata::kNoSlot &&
        (node->seed_slot == metadata::kNoSlot || broker_.seeds().slot_of(node->peer_address) != slot))
      return;
  }
  is_keeping_seeds_ = true;
  submit({Uuid::random(prng_), metadata::KeepSeeds{broker_.seeds().addresses()}}, kKeepSeedsTimeoutUs,
         [this](const SubmitResult&) {
           is_keeping_seeds_ = false;
           if (!stopped_) take_in(kRetryUs);
         });
}

NodeId Controller::member_of(NodeId broker) const {
  return broker == broker_.options().node_id ? replica_->core().self() : broker_.node().slot_of(broker);
}

// Also of a seed that was removed.
NodeId Controller::broker_of(NodeId member) const {
  if (!metadata::Seeds::is_slot(member)) return member;
  const std::vector<metadata::KeptSeed>& seeds = broker_.shard(0).cluster().seeds();
  const auto slot = static_cast<std::size_t>(metadata::Seeds::slot(member));
  return slot < seeds.size() && seeds[slot].broker != kNoNode ? seeds[slot].broker
                                                              : broker_.node().broker_of(member);
}

std::vector<VoteCandidate> Controller::candidates() const {
  const metadata::Cluster& cluster = broker_.shard(0).cluster();
  const raft::Core& core = replica_->core();
  const std::vector<raft::PeerStatus> peers = core.peers();
  const auto keeps_up = [&](NodeId member) {
    const auto peer = std::ranges::find(peers, member, &raft::PeerStatus::peer);
    return member == core.self() ||
           (peer != peers.end() && peer->alive && !peer->in_doubt && peer->match >= core.commit());
  };
  std::vector<VoteCandidate> all;
  if (cluster.seeds().empty()) {
    for (const NodeId seed : broker_.seeds().configuration().voters)
      all.push_back({.member = seed, .keeps_up = keeps_up(seed), .must_vote = true});
    for (const auto& [id, node] : cluster.nodes())
      if (is_joined(node)) all.push_back({.member = id, .keeps_up = keeps_up(id)});
    return all;
  }
  for (const auto& [id, node] : cluster.nodes()) {
    const NodeId member = node.seed_slot == metadata::kNoSlot ? id : metadata::Seeds::member(node.seed_slot);
    all.push_back({.member = member,
                   .keeps_up = keeps_up(member),
                   .is_lost = broker_.silences().is_lost(id),
                   .is_drained = cluster.is_drained(id),
                   .rack = node.rack});
  }
  // A founder that has never registered has no silence that could be measured.
  const bool heals = broker_.shard(0).options().heal_after_ms > 0;
  for (const NodeId voter : core.configuration().voters)
    if (cluster.is_vacant(metadata::Seeds::slot(voter)))
      all.push_back({.member = voter, .keeps_up = keeps_up(voter), .is_lost = heals && !keeps_up(voter)});
  return all;
}

// All brokers that are registered learn of the metadata, and so do those that answer and are not registered yet: they
// find their registration in the log.
void Controller::take_in(std::int64_t delay_us) {
  if (std::exchange(taking_in_, true)) return;
  broker_.shard(0).deadlines().after(delay_us, [this] {
    taking_in_ = false;
    if (stopped_) return;
    tell_node();  // in a quiet cluster no entry may come that gives occasion to it
    if (!replica_->is_leader()) return;
    keep_seeds();
    if (!change_members()) take_in(kRetryUs);
  });
}

// False if it has to be tried again soon.
bool Controller::change_members() {
  std::vector<NodeId> greeted;
  for (const NodeId id : broker_.node().alive()) greeted.push_back(member_of(id));
  const Configuration now = replica_->core().configuration();
  auto [next, is_waiting] = metadata_members(now, broker_.founders(), candidates(), greeted);
  // With an old copy of its folder, a broker that decides alone would overwrite the logs of those that joined since.
  is_waiting |= std::erase_if(next.learners, [&](NodeId member) {
                  return !now.is_member(member) && !broker_.folder_age().is_known_to(broker_of(member));
                }) != 0;
  if (next == now) return !is_waiting;
  // It has to know of all that were registered before it led, and to have opened its term.
  if (replica_->applied() != replica_->core().commit() || !replica_->change_configuration(next)) return false;
  if (next.voters != now.voters) {
    const auto ids = [this](const std::vector<NodeId>& members) {
      std::vector<std::int32_t> found;
      for (const NodeId member : members)
        if (broker_of(member) != kNoNode) found.push_back(broker_of(member).value);
      std::ranges::sort(found);
      return found;
    };
    log(LogLevel::kInfo, "The votes on the cluster's metadata move from brokers {} to brokers {}.",
        fmt::join(ids(now.voters), ", "), fmt::join(ids(next.voters), ", "));
  }
  return !is_waiting;
}

bool Controller::has_vote_to_hand_over() const {
  const metadata::Cluster& cluster = broker_.shard(0).cluster();
  const NodeId self = broker_.options().node_id;
  const auto stays = [&](NodeId id) { return cluster.node(id) != nullptr && !cluster.is_drained(id); };
  return cluster.is_drained(self) && published_.voters.size() < kMetadataVoters &&
         std::ranges::count(published_.voters, self) != 0 &&
         std::ranges::any_of(broker_.node().alive(), stays);
}

void Controller::publish_quorum() {
  if (replica_ == nullptr) return;  // it is being restored; begin() does it
  MetadataQuorum now{.leader = leader(), .voters = {}};
  // Until a change is complete, the old majority is needed as well.
  const Configuration& members = replica_->core().configuration_at(replica_->core().commit());
  for (const NodeId member : members.outgoing.empty() ? members.voters : members.outgoing)
    now.voters.push_back(broker_of(member));
  if (now == published_) return;
  published_ = now;
  for (std::size_t i = 0; i < broker_.shard_count(); ++i)
    broker_.shard(0).to_shard(i, [now](ShardContext& shard) { shard.set_quorum(now); });
}

}  // namespace kontiki::broker
