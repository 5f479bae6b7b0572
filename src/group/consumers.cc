// Coordinator: ConsumerGroupHeartbeat, the only request of a KIP-848 member. The coordinator assigns; each
// heartbeat moves its sender one step towards its target (reconcile.h). Every change is a command, and the
// answer waits for it. See docs/design/groups.md.
#include "group/coordinator.h"
#include "group/reconcile.h"
#include "group/share_assignor.h"

#include <algorithm>
#include <utility>

namespace kontiki::group {
namespace {

// The first heartbeat says everything, and one after an answer that was lost; others only what has changed.
bool is_whole(const ConsumerRequest& request) {
  return request.rebalance_timeout_ms >= 0 && (request.topics || request.regex) && request.owned;
}

Error check_fields(const ConsumerRequest& request, const TopicDirectory& topics) {
  constexpr std::size_t kRegexBytesMax = 1000;
  const auto is_named = [](const auto& text) { return !text || !text->empty(); };
  const bool is_whole_join = is_whole(request) && request.owned->empty();  // perhaps of no topic yet
  if (request.group.empty() || !is_named(request.instance_id) || !is_named(request.rack_id))
    return Error::kInvalidRequest;
  if (request.epoch < kAwayEpoch || (request.epoch == kAwayEpoch && !request.instance_id))
    return Error::kInvalidRequest;
  if (request.epoch == kJoinEpoch ? !is_whole_join : request.member_id.empty()) return Error::kInvalidRequest;
  if (request.assignor && !is_assignor(*request.assignor)) return Error::kUnsupportedAssignor;
  if (!request.regex || request.regex->empty()) return Error::kNone;
  const bool is_regex = request.regex->size() <= kRegexBytesMax && topics.matching(*request.regex);
  return is_regex ? Error::kNone : Error::kInvalidRegularExpression;
}

// The epoch before is good, too, if the answer with the new one was lost: it has nothing then that it was not
// given.
Error check_sender(const Consumer& consumer, const ConsumerRequest& request) {
  if (request.epoch <= kJoinEpoch || request.epoch == consumer.epoch) return Error::kNone;
  const bool missed_one = request.epoch == consumer.previous_epoch && request.owned &&
                          without(*request.owned, consumer.assigned).empty();
  return missed_one ? Error::kNone : Error::kFencedMemberEpoch;
}

void update(Consumer& consumer, const ConsumerRequest& request) {
  // Who joins says all, or means none: what a program before it asked for in its place is over.
  if (request.epoch == kJoinEpoch) consumer.rack_id = consumer.regex = consumer.assignor = "";
  consumer.classic.reset();
  consumer.client_id = request.client_id;
  consumer.client_host = request.client_host;
  if (request.instance_id) consumer.instance_id = request.instance_id;
  if (request.rack_id) consumer.rack_id = *request.rack_id;
  if (request.rebalance_timeout_ms >= 0) consumer.rebalance_timeout_ms = request.rebalance_timeout_ms;
  if (request.topics) consumer.topics = *request.topics;
  if (request.regex) consumer.regex = *request.regex;
  if (request.assignor) consumer.assignor = *request.assignor;
}

bool subscribes_alike(const Consumer& a, const Consumer& b) {
  return a.topics == b.topics && a.regex == b.regex && a.assignor == b.assignor;
}

}  // namespace

void Coordinator::heartbeat(RequestToken token, const ConsumerRequest& request, std::int64_t now_ms) {
  const std::string& name = request.group;
  const auto refuse = [&](Error error) {
    commands_.answer(name, token, ConsumerAnswer{.error = error, .member_id = request.member_id});
    settle(name);
  };
  if (const Error error = check_capacity(); error != Error::kNone) return refuse(error);
  if (const Error error = check_fields(request, topics_); error != Error::kNone) return refuse(error);
  const bool joins = request.epoch == kJoinEpoch;
  LiveGroup* group = joins ? find_or_create(name) : find(name);
  if (group == nullptr) return refuse(joins ? Error::kGroupMaxSizeReached : Error::kUnknownMemberId);
  if (group->state == State::kDead) return refuse(Error::kCoordinatorNotAvailable);
  if (group->is_share()) return refuse(Error::kGroupIdNotFound);
  if (!group->members.empty()) {
    // The sender's session has ended, and the group has become a classic one since.
    if (!joins) return refuse(Error::kUnknownMemberId);
    if (auto refusal = upgrade(request, *group, now_ms))
      return commands_.answer(name, token, std::move(*refusal));
  }
  if (lacks_topics(*group)) return refuse(Error::kCoordinatorLoadInProgress);
  const auto known = consumer_of(*group, request);
  if (!known) return refuse(known.error());
  if (request.epoch >= kJoinEpoch) {
    const Error error = advance(token, request, *group, *known, now_ms);
    return error == Error::kNone ? void() : refuse(error);
  }
  if (request.epoch == kLeaveEpoch) {
    remove_consumers(name, *group, {*known}, now_ms);
  } else {
    // What it had is kept for whoever comes with its instance id, within its session.
    Consumer& consumer = group->consumers.find(*known)->second.consumer;
    consumer.epoch = kAwayEpoch;
    consumer.revoking.clear();
    group->consumers.find(*known)->second.revoke_by_ms = kNever;
    propose_change(name, *group, {.changed = {*known}}, now_ms);
  }
  commands_.answer(name, token, ConsumerAnswer{.member_id = request.member_id, .epoch = request.epoch});
  settle(name);
}

// Who of the group it is; empty: a newcomer.
Result<std::string, Error> Coordinator::consumer_of(const LiveGroup& group, const ConsumerRequest& request) {
  const bool joins = request.epoch == kJoinEpoch;
  if (request.instance_id) {
    const auto holder = group.instances.find(*request.instance_id);
    if (holder != group.instances.end() && holder->second != request.member_id) {
      if (!joins) return unexpected(Error::kFencedInstanceId);
      // A classic static member ends without a request.
      const Consumer& held = group.consumers.find(holder->second)->second.consumer;
      if (held.epoch != kAwayEpoch && !held.classic) return unexpected(Error::kUnreleasedInstanceId);
      // One that is there under another name cannot be this one, too.
      if (group.consumers.contains(request.member_id)) return unexpected(Error::kInvalidRequest);
      return holder->second;
    }
  }
  const auto known = group.consumers.find(request.member_id);
  if (known == group.consumers.end()) {
    if (!joins) return unexpected(Error::kUnknownMemberId);
    return std::string();
  }
  if (known->second.consumer.classic) return unexpected(Error::kUnknownMemberId);
  if (request.instance_id && request.instance_id != known->second.consumer.instance_id)
    return unexpected(Error::kInvalidRequest);
  if (const Error error = check_sender(known->second.consumer, request); error != Error::kNone)
    return unexpected(error);
  return request.member_id;
}

// Takes in what a member that stays has to say, and tells it what it may use.
Error Coordinator::advance(RequestToken token, const ConsumerRequest& request, LiveGroup& group,
                           const std::string& known, std::int64_t now_ms) {
  const bool is_new = known.empty();
  const Consumer before = is_new ? Consumer() : group.consumers.find(known)->second.consumer;
  Consumer next = before;
  update(next, request);
  next.id = request.member_id.empty() ? Uuid::random(prng_).text() : request.member_id;
  if (!has_room(group, next.bytes(), is_new ? 0 : before.bytes())) return Error::kGroupMaxSizeReached;

  const std::string id = next.id;
  Changes changes = take_in(request.group, group, before, std::move(next), request.owned, now_ms);
  LiveConsumer& live = group.consumers.at(id);
  const Consumer& consumer = live.consumer;
  if (consumer.revoking != before.revoking || before.classic)
    live.revoke_by_ms = consumer.revoking.empty() ? kNever : now_ms + consumer.rebalance_timeout_ms;
  ConsumerAnswer body{.member_id = consumer.id, .epoch = consumer.epoch};
  const bool is_told = is_whole(request) || consumer.assigned != before.assigned;
  if (is_told) body.assignment = consumer.assigned;
  conclude(request.group, group, std::move(changes), {token, std::move(body)}, now_ms);
  return Error::kNone;
}

// Puts `next` in the place of `before`, which has no id for a newcomer, and moves it one step to its target.
Coordinator::Changes Coordinator::take_in(const std::string& name, LiveGroup& group, const Consumer& before,
                                          Consumer next, const std::optional<Partitions>& owned,
                                          std::int64_t now_ms) {
  const bool is_new = before.id.empty();
  Changes changes;
  if (!is_new && next.id != before.id) {
    group.consumers.erase(before.id);
    changes.gone.insert(before.id);
  }
  if (next.instance_id) group.instances[*next.instance_id] = next.id;
  LiveConsumer& live = group.consumers[next.id];
  Consumer& consumer = live.consumer = std::move(next);
  const std::int64_t expires_ms = now_ms + session_ms(name, group, consumer);
  const bool is_sooner = expires_ms < std::exchange(live.expires_ms, expires_ms);
  const bool subscribes_anew = is_new || !subscribes_alike(before, consumer);
  if (subscribes_anew || group.topics_version != topics_.version())
    changes.changed = retarget(group, subscribes_anew);
  if (!group.is_share()) {
    if (!is_reconciled(consumer, group.generation))
      reconcile(consumer, group.generation, owned, group.taken_from(consumer));
  } else if (consumer.epoch != group.generation) {
    consumer.previous_epoch = std::exchange(consumer.epoch, group.generation);
    consumer.assigned = consumer.target;
  }
  if (consumer != before)
    changes.changed.insert(consumer.id);
  else if (is_sooner)
    settle(name);  // the session timeout was shortened
  return changes;
}

// Without changes there is no settle(): deadlines only moved away, and the old ones find that out.
void Coordinator::conclude(const std::string& name, LiveGroup& group, Changes changes, Answer reply,
                           std::int64_t now_ms) {
  if (!changes.changed.empty()) {
    propose_change(name, group, std::move(changes), now_ms);
    settle(name);
  }
  commands_.answer(name, reply.token, std::move(reply.body));
}

bool Coordinator::has_room(const LiveGroup& group, std::size_t bytes, std::size_t before) const {
  const bool is_new = before == 0;
  if (is_new && group.consumers.size() >= std::min(config_.group_size_max, limits::kGroupMembersMax))
    return false;
  const std::size_t more = bytes - std::min(bytes, before);
  return more == 0 ||
         (group.bytes() + more <= limits::kGroupBytesMax && more <= (is_new ? room() : room_for_members()));
}

// Assigns anew. Returns whose target is another one; a group of other subscribers is in another epoch even if
// there is none.
std::set<std::string> Coordinator::retarget(LiveGroup& group, bool has_others) {
  std::vector<const Consumer*> consumers;
  for (const auto& [id, live] : group.consumers) consumers.push_back(&live.consumer);
  group.topics_version = topics_.version();
  group.protocol_name = group.is_share() ? kSimple : chosen_assignor(consumers);
  std::vector<Partitions> targets = group.is_share() ? assign_shared(consumers, topics_)
                                                     : group::assign(group.protocol_name, consumers, topics_);
  std::set<std::string> changed;
  auto target = targets.begin();
  for (auto& [id, live] : group.consumers) {
    if (live.consumer.target != *target) {
      live.consumer.target = std::move(*target);
      changed.insert(id);
    }
    ++target;
  }
  if (has_others || !changed.empty()) group.begin_generation();
  return changed;
}

void Coordinator::remove_consumers(const std::string& name, LiveGroup& group, std::set<std::string> gone,
                                   std::int64_t now_ms) {
  for (const std::string& id : gone) {
    const auto it = group.consumers.find(id);
    if (it->second.consumer.instance_id) group.instances.erase(*it->second.consumer.instance_id);
    group.consumers.erase(it);
  }
  if (!downgrade(name, group, now_ms))
    propose_change(name, group, {retarget(group, true), std::move(gone)}, now_ms);
}

void Coordinator::propose_change(const std::string& name, LiveGroup& group, Changes changes,
                                 std::int64_t now_ms) {
  const bool is_empty = group.consumers.empty();
  group.state = is_empty ? State::kEmpty : State::kStable;
  // Of a join phase whose last member has gone.
  group.join_deadline_ms = group.sync_deadline_ms = kNever;
  group.is_initial = false;
  if (!group.is_share()) group.protocol_type = kConsumerProtocolType;
  if (is_empty) group.topics_version = 0;
  ChangeConsumers command{
      name, group.generation,       now_ms + wall_ahead_.dating_ms, group.protocol_name, group.topics_version,
      {},   std::move(changes.gone)};
  for (const std::string& id : changes.changed)
    command.changed.emplace(id, group.consumers.find(id)->second.consumer);
  if (group.is_share())
    commands_.propose(name, ChangeShareMembers{std::move(command)});
  else if (has_classic(command.changed))
    commands_.propose(name, ChangeMixedConsumers{std::move(command)});
  else
    commands_.propose(name, command);
}

Error Coordinator::check_epoch(std::string_view name, std::string_view member_id, std::int32_t epoch) const {
  const auto group = live_.find(name);
  if (group == live_.end() || group->second.consumers.empty()) return Error::kNone;
  const auto known = group->second.consumers.find(member_id);
  if (known == group->second.consumers.end()) return Error::kUnknownMemberId;
  return known->second.consumer.epoch == epoch ? Error::kNone : Error::kStaleMemberEpoch;
}

}  // namespace kontiki::group
