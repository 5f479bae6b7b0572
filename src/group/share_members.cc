// Coordinator: ShareGroupHeartbeat. Members of a share group may read one partition side by side, so nobody has
// to give anything up: each goes straight to what it shall have with its next heartbeat.
#include "group/coordinator.h"

#include <algorithm>
#include <utility>

namespace kontiki::group {
namespace {

constexpr std::size_t kMemberIdMax = 36;  // a UUID's text; clients choose it

Error check_fields(const ShareRequest& request) {
  const bool is_named = !request.group.empty() && !request.member_id.empty() &&
                        request.member_id.size() <= kMemberIdMax &&
                        (!request.rack_id || !request.rack_id->empty());
  const bool says_enough = request.epoch != kJoinEpoch || (request.topics && !request.topics->empty());
  return is_named && says_enough && request.epoch >= kLeaveEpoch ? Error::kNone : Error::kInvalidRequest;
}

// Of a group that another kind of member uses, or whose offsets somebody may want back.
bool is_others(const LiveGroup& group, bool has_offsets) {
  return !group.is_share() && (!group.is_empty() || !group.promised.empty() || has_offsets);
}

}  // namespace

void Coordinator::share_heartbeat(RequestToken token, const ShareRequest& request, std::int64_t now_ms) {
  const std::string& name = request.group;
  const auto refuse = [&](Error error) {
    commands_.answer(name, token, ConsumerAnswer{.error = error, .member_id = request.member_id});
    settle(name);
  };
  if (const Error error = check_capacity(); error != Error::kNone) return refuse(error);
  if (const Error error = check_fields(request); error != Error::kNone) return refuse(error);
  const bool joins = request.epoch == kJoinEpoch;
  LiveGroup* group = joins ? find_or_create(name) : find(name);
  if (group == nullptr) return refuse(joins ? Error::kGroupMaxSizeReached : Error::kGroupIdNotFound);
  if (group->state == State::kDead) return refuse(Error::kCoordinatorNotAvailable);
  if (is_others(*group, keeper_.has_offsets(name)) || (!joins && !group->is_share()))
    return refuse(Error::kGroupIdNotFound);
  if (lacks_topics(*group)) return refuse(Error::kCoordinatorLoadInProgress);
  const auto known = group->consumers.find(request.member_id);
  const bool is_new = known == group->consumers.end();
  if (is_new && !joins) return refuse(Error::kUnknownMemberId);
  if (request.epoch == kLeaveEpoch) {
    remove_consumers(name, *group, {request.member_id}, now_ms);
    commands_.answer(name, token, ConsumerAnswer{.member_id = request.member_id, .epoch = request.epoch});
    return settle(name);
  }
  // The epoch before is good, too: the answer with the new one may have been lost.
  const bool is_current = joins || request.epoch == known->second.consumer.epoch ||
                          request.epoch == known->second.consumer.previous_epoch;
  if (!is_current) return refuse(Error::kFencedMemberEpoch);
  const Error error = advance(token, request, *group, now_ms);
  if (error != Error::kNone) refuse(error);
}

void Coordinator::free_share_group(RequestToken token, const std::string& name, bool creates,
                                   std::int64_t now_ms) {
  const auto refuse = [&](Error error) {
    commands_.answer(name, token, ErrorAnswer{error});
    settle(name);
  };
  if (const Error error = check_capacity(); error != Error::kNone) return refuse(error);
  if (name.empty()) return refuse(creates ? Error::kInvalidGroupId : Error::kGroupIdNotFound);
  LiveGroup* group = creates ? find_or_create(name) : find(name);
  if (group == nullptr) return refuse(creates ? Error::kGroupMaxSizeReached : Error::kGroupIdNotFound);
  if (group->state == State::kDead) return refuse(Error::kCoordinatorNotAvailable);
  if (is_others(*group, keeper_.has_offsets(name)) || (!creates && !group->is_share()))
    return refuse(Error::kGroupIdNotFound);
  if (!group->is_empty()) return refuse(Error::kNonEmptyGroup);
  if (group->is_share()) return refuse(Error::kNone);
  group->protocol_type = kShareProtocolType;
  group->begin_generation();
  propose_change(name, *group, {}, now_ms);
  commands_.answer(name, token, ErrorAnswer{});
  settle(name);
}

// Takes in what a member has to say, and tells it what it may read.
Error Coordinator::advance(RequestToken token, const ShareRequest& request, LiveGroup& group,
                           std::int64_t now_ms) {
  const auto known = group.consumers.find(request.member_id);
  const Consumer before = known == group.consumers.end() ? Consumer() : known->second.consumer;
  Consumer next = before;
  next.id = request.member_id;
  next.client_id = request.client_id;
  next.client_host = request.client_host;
  if (request.rack_id) next.rack_id = *request.rack_id;
  if (request.topics) next.topics = *request.topics;
  const bool is_new = known == group.consumers.end();
  if (is_new && group.consumers.size() >= topics_.rules(request.group).share_size_max)
    return Error::kGroupMaxSizeReached;
  if (!has_room(group, next.bytes(), is_new ? 0 : before.bytes())) return Error::kGroupMaxSizeReached;

  group.protocol_type = kShareProtocolType;
  Changes changes = take_in(request.group, group, before, std::move(next), {}, now_ms);
  const Consumer& consumer = group.consumers.at(request.member_id).consumer;
  ConsumerAnswer body{.member_id = consumer.id, .epoch = consumer.epoch};
  const bool missed_one = request.epoch != before.epoch;
  if (missed_one || request.topics || consumer.assigned != before.assigned)
    body.assignment = consumer.assigned;
  conclude(request.group, group, std::move(changes), {token, std::move(body)}, now_ms);
  return Error::kNone;
}

}  // namespace kontiki::group
