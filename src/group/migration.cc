// Coordinator: a running group changes its protocol. Each way is one command, and each member keeps the
// partitions that it may be reading. See docs/design/groups.md.
#include "group/coordinator.h"
#include "group/reconcile.h"
#include "group/topic_names.h"

#include <algorithm>
#include <utility>

namespace kontiki::group {
namespace {

// Kafka refuses with this error, and clients show the reason.
ConsumerAnswer stays_classic(std::string_view reason) {
  return {.error = Error::kGroupIdNotFound, .reason = reason};
}

// A classic member as a consumer, with the partitions that it may be reading.
struct Convert {
  Consumer consumer = {};
  Partitions given = {};  // by the last assignment; there is none while the next one is awaited
  Partitions owned = {};  // by its last JoinGroup: a cooperative member reads on during a rebalance
};

Result<Convert, ConsumerAnswer> convert_member(const Member& member, const LiveGroup& group,
                                               const TopicDirectory& topics) {
  const Protocol* chosen = member.protocol(group.protocol_name);
  const Protocol& protocol = chosen != nullptr ? *chosen : member.protocols.front();
  auto subscribed = read_subscription(protocol.metadata.bytes());
  const auto assignment = read_assignment(member.assignment.bytes());
  if (!subscribed || !assignment)
    return unexpected(stays_classic(
        "The coordinator cannot read the subscription or the assignment of a classic member of this group. "
        "Stop all members first."));
  if ((subscribed->has_user_data || assignment->has_user_data) && !is_standard_assignor(protocol.name))
    return unexpected(stays_classic(
        "The classic members of this group use an assignor with data of its own. Give them a standard "
        "assignor, or stop them all first."));
  Convert convert{.given = by_id(assignment->partitions, topics), .owned = by_id(subscribed->owned, topics)};
  // The topic was deleted, or it is newer than this broker's metadata and must not get a second reader.
  if (convert.given.size() < assignment->partitions.size() || convert.owned.size() < subscribed->owned.size())
    return unexpected(ConsumerAnswer{.error = Error::kCoordinatorLoadInProgress});
  Consumer& consumer = convert.consumer;
  consumer.id = member.id;
  consumer.instance_id = member.instance_id;
  consumer.rack_id = std::move(subscribed->rack_id);
  consumer.client_id = member.client_id;
  consumer.client_host = member.client_host;
  consumer.rebalance_timeout_ms = member.rebalance_timeout_ms;
  consumer.topics = std::move(subscribed->topics);
  consumer.epoch = group.generation;
  consumer.classic = ClassicJoin{member.session_timeout_ms, member.protocols};
  return convert;
}

// Leaves out the members that have not been in a generation: they have nothing.
Result<std::vector<Convert>, ConsumerAnswer> convert_members(const LiveGroup& group,
                                                             const TopicDirectory& topics) {
  std::vector<Convert> converts;
  for (const auto& [id, live] : group.members) {
    auto convert = convert_member(live.member, group, topics);
    if (!convert) return unexpected(convert.error());
    if (!live.is_new) converts.push_back(std::move(*convert));
  }
  // The first claim to a partition counts, and assignments come first. Others must give the partition up.
  Partitions taken;
  const auto claim = [&taken](Consumer& consumer, const Partitions& claimed) {
    consumer.target = consumer.assigned = joined(consumer.assigned, without(claimed, taken));
    consumer.revoking = joined(consumer.revoking, without(claimed, consumer.assigned));
    taken = joined(taken, claimed);
  };
  for (Convert& convert : converts) claim(convert.consumer, convert.given);
  for (Convert& convert : converts) claim(convert.consumer, convert.owned);
  return converts;
}

Member classic_member_of(const Consumer& consumer, const TopicDirectory& topics) {
  const ClassicJoin& classic = consumer.classic.value();
  const Partitions held = joined(consumer.assigned, consumer.revoking);
  return {.id = consumer.id,
          .instance_id = consumer.instance_id,
          .client_id = consumer.client_id,
          .client_host = consumer.client_host,
          .session_timeout_ms = classic.session_timeout_ms,
          .rebalance_timeout_ms = consumer.rebalance_timeout_ms,
          .protocols = classic.protocols,
          .assignment = write_assignment(by_name(held, consumer.topics, topics))};
}

}  // namespace

// Turns a classic group into one of consumers, for the consumer that joins. Returns its refusal, if any.
std::optional<ConsumerAnswer> Coordinator::upgrade(const ConsumerRequest& request, LiveGroup& group,
                                                   std::int64_t now_ms) {
  const std::string& name = request.group;
  if (group.protocol_type != kConsumerProtocolType)
    return stays_classic("The members of this group are no consumers. Use another group.id.");
  if (!topics_.rules(name).may_upgrade)
    return ConsumerAnswer{
        .error = Error::kGroupIdNotFound,
        .reason =
            "The members of this group use group.protocol=classic. Stop them all first, or let the group change "
            "its protocol: group.consumer.migration.policy must allow upgrades.",
        .is_upgrade_forbidden = true};
  auto converts = convert_members(group, topics_);
  if (!converts) {
    // The next assignment does without a deleted topic.
    if (converts.error().error == Error::kCoordinatorLoadInProgress && group.state == State::kStable) {
      prepare_rebalance(name, group, now_ms);
      settle(name);
    }
    return converts.error();
  }
  std::size_t bytes = 0;
  for (const Convert& convert : *converts) bytes += convert.consumer.bytes();
  const bool replaces = request.instance_id && group.instances.contains(*request.instance_id);
  if (converts->size() + (replaces ? 0 : 1) > config_.group_size_max ||
      bytes > std::min(limits::kGroupBytesMax, room_for_members()))
    return stays_classic(
        "This classic group is too large for another member. Stop one of its members first.");

  Changes changes;
  for (Convert& convert : *converts) {
    const std::string id = convert.consumer.id;
    changes.changed.insert(id);
    const std::int64_t expires_ms = now_ms + session_ms(name, group, convert.consumer);
    group.consumers[id] = {.consumer = std::move(convert.consumer), .expires_ms = expires_ms};
  }
  auto members = std::exchange(group.members, {});
  group.leader.clear();
  retarget(group, false);
  propose_change(name, group, std::move(changes), now_ms);
  for (auto& [id, live] : members) {
    answer_waiting(name, live, Error::kRebalanceInProgress);
    if (!live.is_new) continue;
    if (live.member.instance_id)
      group.instances.erase(*live.member.instance_id);
    else if (group.promised.size() < limits::kGroupMembersMax)
      group.promised[id] = now_ms + live.member.session_timeout_ms;
  }
  return std::nullopt;
}

// Turns a group of consumers into a classic one, if only classic members are left. They must be in the
// group's epoch, which becomes the generation: a member in another one would be fenced, and lose its commit.
bool Coordinator::downgrade(const std::string& name, LiveGroup& group, std::int64_t now_ms) {
  const bool is_ready = group.has_consumers() && std::ranges::all_of(group.consumers, [&](const auto& one) {
                          return one.second.consumer.classic && one.second.consumer.epoch == group.generation;
                        });
  if (!is_ready || !topics_.rules(name).may_downgrade) return false;
  for (const auto& [id, was] : std::exchange(group.consumers, {})) {
    LiveMember& live = group.members[id];
    live.member = classic_member_of(was.consumer, topics_);
    live.expires_ms = was.expires_ms;
  }
  group.topics_version = 0;
  group.leader = group.members.begin()->first;
  group.protocol_name = group.selected_protocol();
  commands_.propose(
      name, BecomeClassic{{name, group.generation, now_ms + wall_ahead_.dating_ms, group.protocol_type,
                           group.protocol_name, group.leader, group.replicated_members()}});
  // Also if every partition has its reader: only a member that has led a rebalance looks for new partitions.
  prepare_rebalance(name, group, now_ms);
  return true;
}

}  // namespace kontiki::group
