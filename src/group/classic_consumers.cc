// Coordinator: JoinGroup, SyncGroup and Heartbeat of classic members in a group whose coordinator assigns. A
// JoinGroup is the member's one step towards its target (reconcile.h), and waits for no other member. A
// Heartbeat asks for the next JoinGroup. See docs/design/groups.md.
#include "group/coordinator.h"
#include "group/reconcile.h"
#include "group/topic_names.h"

#include <algorithm>
#include <utility>

namespace kontiki::group {
namespace {

// The classic members need a protocol in common on the day when their group becomes a classic one.
bool has_common_protocol(const LiveGroup& group, const JoinRequest& request, const std::string& replaced) {
  return std::ranges::any_of(request.protocols, [&](const Protocol& protocol) {
    return std::ranges::all_of(group.consumers, [&](const auto& one) {
      const auto& classic = one.second.consumer.classic;
      return one.first == replaced || !classic || find_protocol(classic->protocols, protocol.name) != nullptr;
    });
  });
}

// None: the coordinator cannot assign for this member.
std::optional<Subscription> subscription_of(const JoinRequest& request) {
  if (request.protocol_type != kConsumerProtocolType || request.protocols.empty()) return std::nullopt;
  const Protocol& first = request.protocols.front();
  auto read = read_subscription(first.metadata.bytes());
  if (read && read->has_user_data && !is_standard_assignor(first.name)) return std::nullopt;
  return read;
}

// A static member may be in the place of one that used the other protocol.
void update(Consumer& consumer, const JoinRequest& request, Subscription& subscribed) {
  consumer.client_id = request.client_id;
  consumer.client_host = request.client_host;
  if (request.instance_id) consumer.instance_id = request.instance_id;
  consumer.rack_id = std::move(subscribed.rack_id);
  consumer.rebalance_timeout_ms = std::max(request.rebalance_timeout_ms, 0);
  consumer.topics = std::move(subscribed.topics);
  consumer.regex = consumer.assignor = "";
  consumer.classic = ClassicJoin{request.session_timeout_ms, copy_of(request.protocols)};
}

bool must_join(const LiveGroup& group, const Consumer& consumer) {
  if (consumer.epoch != group.generation || !consumer.revoking.empty()) return true;
  return consumer.assigned != consumer.target && group.taken_from(consumer).empty();
}

void ask_to_join(LiveConsumer& live, std::int64_t now_ms) {
  live.revoke_by_ms = std::min(live.revoke_by_ms, now_ms + live.consumer.rebalance_timeout_ms);
}

}  // namespace

// The consumer that joins, or whose place a static member takes. Empty: a newcomer.
Result<std::string, Error> Coordinator::classic_consumer_of(const LiveGroup& group,
                                                            const JoinRequest& request) const {
  const bool is_promised = !request.instance_id && group.promised.contains(request.member_id) &&
                           !group.consumers.contains(request.member_id);
  if (!request.member_id.empty() && !is_promised) {
    const Error error = group.check(request.member_id, request.instance_id);
    if (error != Error::kNone) return unexpected(error);
    return request.member_id;
  }
  std::string holder = is_promised ? std::string() : member_of(group, request);
  // The policy keeps further classic members out. The ones that are in stay.
  const Rules rules = topics_.rules(request.group);
  const bool is_in = !holder.empty() && group.consumers.at(holder).consumer.classic;
  if (!is_in && !rules.may_upgrade && !rules.may_downgrade)
    return unexpected(Error::kInconsistentGroupProtocol);
  return holder;
}

// Answers, unless it returns an error.
Error Coordinator::join_consumers(RequestToken token, const JoinRequest& request, LiveGroup& group,
                                  std::int64_t now_ms) {
  const std::string& name = request.group;
  if (lacks_topics(group)) return Error::kCoordinatorLoadInProgress;
  const auto known = classic_consumer_of(group, request);
  if (!known) return known.error();
  if (request.protocols.size() > limits::kGroupProtocolsMax) return Error::kGroupMaxSizeReached;
  auto subscribed = subscription_of(request);
  if (!subscribed || !has_common_protocol(group, request, *known)) return Error::kInconsistentGroupProtocol;

  const Consumer before = known->empty() ? Consumer() : group.consumers.at(*known).consumer;
  const std::string id = request.member_id.empty() ? new_member_id(request) : request.member_id;
  Consumer next = before;
  next.id = id;
  update(next, request, *subscribed);
  if (!has_room(group, next.bytes(), known->empty() ? 0 : before.bytes())) return Error::kGroupMaxSizeReached;
  if (request.member_id.empty() && !request.instance_id && request.requires_known_member_id) {
    if (group.promised.size() >= limits::kGroupMembersMax) return Error::kGroupMaxSizeReached;
    promise(token, request, group, id, now_ms);
    return Error::kNone;
  }
  group.promised.erase(id);
  // Another process has no partitions yet, whatever it says.
  const Partitions owned = id == before.id ? by_id(subscribed->owned, topics_) : Partitions();
  Changes changes = take_in(name, group, before, std::move(next), owned, now_ms);
  LiveConsumer& live = group.consumers.at(id);
  live.revoke_by_ms = now_ms + live.consumer.rebalance_timeout_ms;  // for its SyncGroup
  JoinAnswer body{.generation = live.consumer.epoch,
                  .protocol_type = request.protocol_type,
                  .protocol_name = request.protocols.front().name,
                  .member_id = id};
  conclude(name, group, std::move(changes), {token, std::move(body)}, now_ms);
  downgrade(name, group, now_ms);
  return Error::kNone;
}

SyncAnswer Coordinator::sync_consumer(const SyncRequest& request, LiveGroup& group, std::int64_t now_ms) {
  const Caller& caller = request.caller;
  if (const Error error = group.check_classic(caller); error != Error::kNone) return {.error = error};
  LiveConsumer& live = group.consumers.at(caller.member_id);
  const Consumer& consumer = live.consumer;
  const std::vector<Protocol>& protocols = consumer.classic.value().protocols;
  const std::string protocol = request.protocol_name.value_or(protocols.front().name);
  if (request.protocol_type.value_or(group.protocol_type) != group.protocol_type ||
      find_protocol(protocols, protocol) == nullptr)
    return {.error = Error::kInconsistentGroupProtocol};
  live.expires_ms = now_ms + session_ms(caller.group, group, consumer);
  live.revoke_by_ms = kNever;
  // A member that has to give up partitions stays in its old epoch, and learns which ones from this answer.
  const bool is_behind = consumer.epoch != group.generation && consumer.revoking.empty();
  if (is_behind || lacks_topics(group)) {
    ask_to_join(live, now_ms);
    settle(caller.group);
    return {.error = Error::kRebalanceInProgress};
  }
  return {.protocol_type = group.protocol_type,
          .protocol_name = protocol,
          .assignment = write_assignment(by_name(consumer.assigned, consumer.topics, topics_))};
}

Error Coordinator::classic_heartbeat(const Caller& caller, LiveGroup& group, std::int64_t now_ms) {
  const std::string& name = caller.group;
  if (const Error error = group.check_classic(caller); error != Error::kNone) return error;
  LiveConsumer& live = group.consumers.at(caller.member_id);
  live.expires_ms = now_ms + session_ms(name, group, live.consumer);
  if (lacks_topics(group) || check_capacity() != Error::kNone) return Error::kNone;
  if (downgrade(name, group, now_ms)) {  // the policy has changed
    settle(name);
    return Error::kRebalanceInProgress;
  }
  // No member leads, so the coordinator must notice new topics and partitions.
  if (group.topics_version != topics_.version())
    if (auto changed = retarget(group, false); !changed.empty())
      propose_change(name, group, {.changed = std::move(changed)}, now_ms);
  if (!must_join(group, live.consumer)) return Error::kNone;
  ask_to_join(live, now_ms);
  settle(name);
  return Error::kRebalanceInProgress;
}

}  // namespace kontiki::group
