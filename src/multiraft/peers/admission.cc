#include "multiraft/peers/admission.h"

#include "base/limits.h"
#include "base/log.h"
#include "multiraft/node.h"
#include "multiraft/peers/abandonment.h"
#include "multiraft/shard_parts.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <variant>

namespace kontiki::multiraft {
namespace {

constexpr std::int64_t kUnregisteredUs = 60'000'000;
// The links to NodeOptions::contacts have slots from here downwards. No broker has one, so each answers with its roster.
constexpr std::int32_t kFirstContactSlot = -1000;

std::string id_in_use(const Roster::Member& holder, const Uuid& folder) {
  return fmt::format(
      "its --node-id {} is that of the broker at {}{}: every broker needs its own. A broker takes the place of "
      "another only when that one is silent",
      holder.broker.value, holder.address.text(),
      holder.folder == folder ? "" : ", which has another data folder");
}

}  // namespace

bool Admitted::has(NodeId slot, const env::Address& address, const Uuid& folder) const {
  const auto holder = holders.find(slot);
  return holder != holders.end() && holder->second.broker != kNoNode && holder->second.folder == folder &&
         (address.host.empty() || address == holder->second.address);
}

std::string Admitted::objection(const Hello& hello) const {
  if (roster->retirement(hello.incarnation) != nullptr) return "its data folder was removed or replaced";
  if (hello.roster == nullptr)
    return "it has to learn of the cluster's brokers first. If this repeats, its version is too old for the "
           "cluster's feature level, or its data folder is another cluster's";
  if (hello.to_slot != self_slot) return "it looked for another node at my address";
  if (has(hello.slot, hello.address, hello.incarnation) && holders.at(hello.slot).broker == hello.node)
    return "";
  const Roster::Member* registered = roster->member(hello.node);
  return registered == nullptr ? "it is not admitted yet" : id_in_use(*registered, hello.incarnation);
}

Admission::Admission(Node& node) : node_(node), roster_(node.options().roster) {
  if (roster_ != nullptr) admitted_ = decide();
}

void Admission::start() {
  if (roster_ == nullptr) return;
  publish();
  release_doubt();
}

NodeId Admission::self_slot() const {
  return admitted_ == nullptr ? node_.options().self_slot : admitted_->self_slot;
}

std::shared_ptr<const Admitted> Admission::decide() const {
  const NodeOptions& own = node_.options();
  Admitted now{.roster = roster_,
               .self_slot = roster_->slot_for(own.self, own.listen.value_or(env::Address{}))};
  for (const Roster::Member& one : roster_->members) now.holders.emplace(one.slot, one);
  for (const auto& [slot, claim] : claims_) now.holders.insert_or_assign(slot, claim);
  now.holders.erase(now.self_slot);
  return std::make_shared<const Admitted>(std::move(now));
}

// Every shard gets the new decisions before any task that is posted later from here.
void Admission::publish() {
  admitted_ = decide();
  node_.server_->set_admitted(admitted_);
  for (const auto& shard : node_.shards_)
    shard->executor().post([&parts = shard->parts(), self = node_.introduction(shard->number())] {
      parts.peers.set_self_slot(self.slot);
      parts.transport.introduce(self);
    });
  for (const NodeId slot : node_.liveness_->slots())
    if (!admitted_->holders.contains(slot)) node_.liveness_->remove(slot);
  for (const auto& [slot, holder] : admitted_->holders) node_.liveness_->set_peer(holder);
  call_contacts();
}

void Admission::call_contacts() {
  std::int32_t slot = kFirstContactSlot;
  for (const env::Address& address : node_.options().contacts) {
    const auto is_there = [&](const auto& one) { return one.second.address == address; };
    const bool is_called = needs_contacts_ && std::ranges::none_of(admitted_->holders, is_there);
    node_.executors_[0]->post(
        [&parts = node_.shard(0).parts(), contact = PeerAddress{NodeId(slot--), address}, is_called] {
          is_called ? parts.transport.add(contact) : parts.transport.remove(contact.slot);
        });
  }
}

void Admission::forget_contacts() {
  if (std::exchange(needs_contacts_, false) && admitted_ != nullptr) call_contacts();
}

void Admission::set_roster(SharedRoster roster) {
  const SharedRoster before = std::exchange(roster_, std::move(roster));
  if (before == nullptr ? !roster_->retired.empty() : before->retired != roster_->retired)
    is_durable_ = false;
  std::erase_if(claims_, [&](const auto& one) {
    const Roster::Member& claim = one.second;
    const Roster::Member* now = roster_->member(claim.broker);
    const Roster::Member* then = before->member(claim.broker);
    // Each new registration of the broker ends the claim: it has either come true, or lost to another one.
    const bool is_decided = now != nullptr && (then == nullptr || *then != *now);
    return is_decided || roster_->retirement(claim.folder) != nullptr ||
           roster_->slot_for(claim.broker, claim.address) != claim.slot;
  });
  node_.set_cluster_id(roster_->cluster_id);
  publish();
  node_.executors_[0]->post([this] {
    node_.founding_->met_cluster(roster_->cluster_id);
    release_doubt();
  });
}

void Admission::set_durable(const Roster& roster) {
  if (roster_ != nullptr && roster.retired == roster_->retired) is_durable_ = true;
}

void Admission::restart_replica(const Configuration& first) {
  is_durable_ = false;
  ++restarts_;
  // In a task of its own: the replica may be applying the entry that has led to this.
  node_.executors_[0]->post([this, first] {
    --restarts_;
    ShardParts& shard = node_.shard(0).parts();
    Replica* replica = shard.find(kMetadataLog);
    if (replica == nullptr || shard.closed) return;
    raft::Options options = replica->core().options();
    options.self = self_slot();
    raft::Restored empty;
    empty.hard_state = replica->core().hard_state();
    empty.configuration = first;
    replica->state.core = raft::Core(options, empty, Prng(0));
    shard.repairs.begin_doubt(*replica);
  });
}

// A folder settles its doubt about the metadata only after it has replaced the folder before it. The new token makes the
// leader append a new barrier, which every member gets after the news of that replacement.
void Admission::release_doubt() {
  const bool held = std::exchange(holds_doubt_, !roster_->lists(node_.options().self, node_.incarnation()));
  ShardParts& shard = node_.shard(0).parts();
  Replica* replica = shard.find(kMetadataLog);
  if (held && !holds_doubt_ && replica != nullptr && replica->core().in_doubt())
    shard.loop.step(*replica, raft::Founding{shard.repairs.new_token(kMetadataLog)});
}

bool Admission::lets_in(raft::Message& message) const {
  if (roster_ == nullptr) return true;
  if (restarts_ > 0) return false;
  // A member that holds a barrier must refuse the retired folders also after a restart.
  if (auto* request = std::get_if<raft::AppendRequest>(&message.body)) {
    if (holds_doubt_) request->settles = 0;
    return is_durable_ || request->count == 0;
  }
  const auto* reply = std::get_if<raft::AppendReply>(&message.body);
  return is_durable_ || reply == nullptr || reply->doubt == 0;
}

std::string Admission::objection(const Roster::Member& who) const {
  if (who.broker == node_.options().self)
    return fmt::format("its --node-id {} is mine: every node needs its own", who.broker.value);
  if (roster_->retirement(who.folder) != nullptr) return "its data folder was removed or replaced";
  if (who.address.host.empty()) return "it does not listen for other brokers: start it with --join";
  const Roster::Member* registered = roster_->member(who.broker);
  if (registered != nullptr && *registered == who) return "";
  const auto holder = admitted_->holders.find(who.slot);
  if (holder != admitted_->holders.end() && node_.liveness_->is_alive(who.slot))
    return id_in_use(holder->second, who.folder);
  if (claims_.size() >= limits::kNodesMax) return "too many brokers wait for their registration";
  if (registered == nullptr || registered->folder == who.folder || registered->address == who.address)
    return "";
  if (const auto other = std::ranges::find(roster_->members, who.address, &Roster::Member::address);
      other != roster_->members.end() && other->broker != kNoNode)
    return fmt::format(
        "its --node-id is {}, but its address is that of node {}: a broker keeps its id, also with a new disk",
        who.broker.value, other->broker.value);
  return node_.liveness_->silent_us(who.slot) < kTakeOverUs ? id_in_use(*registered, who.folder) : "";
}

bool Admission::is_abandoned_by(const Roster& other, RosterSource source) const {
  if (roster_ == nullptr || !has_superseded(other, *roster_)) return false;
  const auto survives = [&](const Roster::Member& one) {
    return other.lists(one.broker, one.folder) && other.retirement(one.folder) == nullptr;
  };
  // This broker is a survivor that has yet to carry the plan out.
  if (const Roster::Member* own = roster_->member(node_.options().self); own != nullptr && survives(*own))
    return false;
  if (source == RosterSource::kCalled) return true;
  // The caller may be a rehearsal with copies of folders. Then the brokers of those folders still run in this cluster.
  return std::ranges::all_of(other.members, [&](const Roster::Member& one) {
    const Roster::Member* here = roster_->member(one.broker);
    return here == nullptr || !survives(one) || node_.liveness_->silent_us(here->slot) >= kTakeOverUs;
  });
}

void Admission::consider(const Hello& hello) {
  if (roster_ == nullptr || hello.cluster_id != roster_->cluster_id) return;
  if (hello.roster == nullptr) {
    // A broker of this version takes the roster from the refusal, and returns with it. One of 0.1.0 cannot read it.
    const std::string advice = fmt::format(
        "Broker {} does not know the cluster's brokers yet. If it stays out, its version is too old for this cluster: "
        "start it with this version.",
        hello.node.value);
    if (std::exchange(last_warning_, advice) != advice) log(LogLevel::kInfo, "{}", advice);
    return;
  }
  const Roster::Member who{hello.slot, hello.node, hello.address, hello.incarnation};
  // With another slot its roster is older than this one, which the refusal has brought to it.
  if (who.broker < NodeId(0) || who.slot != roster_->slot_for(who.broker, who.address)) return;
  if (const auto holder = admitted_->holders.find(who.slot);
      holder != admitted_->holders.end() && holder->second == who)
    return;
  if (const std::string why = objection(who); !why.empty()) {
    const std::string warning =
        fmt::format("peer {} (node {}) refused: {}", who.address.text(), who.broker.value, why);
    if (std::exchange(last_warning_, warning) != warning) log(LogLevel::kWarning, "{}", warning);
    return;
  }
  claims_.erase(who.slot);
  if (std::ranges::count(roster_->members, who) == 0) claims_.emplace(who.slot, who);
  publish();
}

void Admission::expire() {
  const auto has_left = [&](const auto& one) {
    return node_.liveness_->silent_us(one.first) > kUnregisteredUs;
  };
  if (std::erase_if(claims_, has_left) > 0) publish();
}

}  // namespace kontiki::multiraft
