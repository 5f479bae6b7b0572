// Coordinator: SyncGroup, Heartbeat, LeaveGroup.
#include "group/coordinator.h"

#include <algorithm>

namespace kontiki::group {
namespace {

// What Sync and Heartbeat check alike.
Error check_caller(const LiveGroup* group, const Caller& caller) {
  if (group == nullptr) return Error::kUnknownMemberId;
  if (group->state == State::kDead) return Error::kCoordinatorNotAvailable;
  if (const Error error = group->check(caller.member_id, caller.instance_id); error != Error::kNone)
    return error;
  return caller.generation == group->generation ? Error::kNone : Error::kIllegalGeneration;
}

Error check_sync(const LiveGroup* group, const SyncRequest& request, std::size_t room) {
  if (const Error error = check_caller(group, request.caller); error != Error::kNone) return error;
  if (request.protocol_type && *request.protocol_type != group->protocol_type)
    return Error::kInconsistentGroupProtocol;
  // While members join, the protocol is that of the generation before, and so is the generation.
  if (request.protocol_name && *request.protocol_name != group->protocol_name)
    return Error::kInconsistentGroupProtocol;
  if (group->state == State::kPreparingRebalance) return Error::kRebalanceInProgress;
  std::size_t bytes = 0;
  for (const auto& [member, assignment] : request.assignments) bytes += member.size() + assignment.size();
  return bytes <= std::min(room, limits::kGroupBytesMax) ? Error::kNone : Error::kUnknownServerError;
}

}  // namespace

void Coordinator::sync(RequestToken token, const SyncRequest& request, std::int64_t now_ms) {
  const std::string& name = request.caller.group;
  const auto refuse = [&](Error error) { commands_.answer(name, token, SyncAnswer{.error = error}); };
  // As Kafka says it while a coordinator begins: Java's consumer joins again, and ends at any other error
  // here.
  if (const Error error = check_serving(); error != Error::kNone)
    return refuse(error == Error::kCoordinatorLoadInProgress ? Error::kRebalanceInProgress : error);
  if (name.empty()) return refuse(Error::kInvalidGroupId);
  LiveGroup* group = find(name);
  if (group != nullptr && group->has_consumers())
    return commands_.answer(name, token, sync_consumer(request, *group, now_ms));
  if (const Error error = check_sync(group, request, room_for_members()); error != Error::kNone) {
    refuse(error);
    return settle(name);
  }
  LiveMember& caller = *group->find(request.caller.member_id);
  caller.owes_sync = false;
  caller.touch(now_ms);
  if (group->state == State::kStable) return commands_.answer(name, token, group->sync_answer(caller.member));
  answer_waiting(name, caller, Error::kRebalanceInProgress);  // a request that its client gave up
  caller.sync = token;
  if (group->leader == request.caller.member_id) assign(name, *group, request, now_ms);
  settle(name);
}

void Coordinator::assign(const std::string& name, LiveGroup& group, const SyncRequest& request,
                         std::int64_t now_ms) {
  Assign command{name, group.generation, {}};
  std::vector<Answer> answers;
  group.state = State::kStable;
  for (auto& [id, live] : group.members) {
    const auto it = request.assignments.find(id);
    if (it != request.assignments.end()) {
      live.member.assignment = Slice::copy_of(it->second.bytes());
      command.assignments.emplace(id, live.member.assignment);
    }
    if (!live.sync) continue;
    answers.push_back({*live.sync, group.sync_answer(live.member)});
    live.sync.reset();
    live.touch(now_ms);
  }
  commands_.propose(name, command, std::move(answers));
}

void Coordinator::heartbeat(RequestToken token, const Caller& caller, std::int64_t now_ms) {
  Error error = check_serving();
  // A moment later it knows whether the member is one.
  if (error == Error::kCoordinatorLoadInProgress)
    return commands_.answer(caller.group, token, ErrorAnswer{Error::kNone});
  if (error == Error::kNone && caller.group.empty()) error = Error::kInvalidGroupId;
  if (error == Error::kNone) {
    LiveGroup* group = find(caller.group);
    if (group != nullptr && group->has_consumers())
      return commands_.answer(caller.group, token, ErrorAnswer{classic_heartbeat(caller, *group, now_ms)});
    error = check_caller(group, caller);
    if (error == Error::kNone) {
      LiveMember& live = *group->find(caller.member_id);
      if (!live.is_new) live.touch(now_ms);
      if (group->state == State::kPreparingRebalance) error = Error::kRebalanceInProgress;
    }
  }
  commands_.answer(caller.group, token, ErrorAnswer{error});
  // Deadlines only moved away, which is found when the old one is reached: no walk over members here.
  if (error == Error::kUnknownMemberId) settle(caller.group);
}

// The member that leaves. Empty: it had only been promised its id.
Result<std::string, Error> Coordinator::leaver_of(LiveGroup& group, const LeaveRequest::Leaver& leaver) {
  std::string member_id = leaver.member_id;
  if (member_id.empty() && leaver.instance_id) {  // an administrator knows only the instance id
    const auto it = group.instances.find(*leaver.instance_id);
    if (it == group.instances.end()) return unexpected(Error::kUnknownMemberId);
    member_id = it->second;
  }
  if (!leaver.instance_id && group.promised.erase(member_id) > 0) return std::string();
  if (const Error error = group.check(member_id, leaver.instance_id); error != Error::kNone)
    return unexpected(error);
  return member_id;
}

void Coordinator::leave(RequestToken token, const LeaveRequest& request, std::int64_t now_ms) {
  ListAnswer body;
  body.error = check_serving();
  if (body.error == Error::kNone && request.group.empty()) body.error = Error::kInvalidGroupId;
  LiveGroup* group = body.error == Error::kNone ? find(request.group) : nullptr;
  if (body.error == Error::kNone && group == nullptr) {
    body.parts.assign(request.leavers.size(), Error::kUnknownMemberId);
    return commands_.answer(request.group, token, std::move(body));
  }
  if (group != nullptr && group->state == State::kDead) body.error = Error::kCoordinatorNotAvailable;
  if (group != nullptr && lacks_topics(*group)) body.error = Error::kCoordinatorLoadInProgress;
  if (body.error != Error::kNone) {
    body.parts.assign(request.leavers.size(), body.error);
    return commands_.answer(request.group, token, std::move(body));
  }
  const bool has_consumers = group->has_consumers();
  std::set<std::string> gone;
  for (const LeaveRequest::Leaver& leaver : request.leavers) {
    const auto id = leaver_of(*group, leaver);
    body.parts.push_back(id ? Error::kNone : id.error());
    if (!id || id->empty()) continue;
    gone.insert(*id);
    if (!has_consumers) remove_member(request.group, *group, *id, Error::kUnknownMemberId);
  }
  if (!gone.empty() && has_consumers)
    remove_consumers(request.group, *group, std::move(gone), now_ms);
  else if (!gone.empty())
    members_removed(request.group, *group, now_ms);
  else
    maybe_complete_join(request.group, *group, now_ms);
  commands_.answer(request.group, token, std::move(body));
  settle(request.group);
}

}  // namespace kontiki::group
