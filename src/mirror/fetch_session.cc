#include "mirror/fetch_session.h"

#include "mirror/fetch_size.h"

#include <algorithm>
#include <vector>

namespace kontiki::mirror {
namespace {

template <class Topic>
Topic& topic_entry(std::vector<Topic>& topics, const Lane& lane) {
  Topic& entry = entry_for(topics, &Topic::topic, lane.at.topic);
  entry.topic_id = lane.source_id;
  return entry;
}

}  // namespace

void FetchSession::add(const LaneTurn& held) {
  const Lane& lane = *held.lane;
  // The source says nothing about a partition that it has already, unless that changes.
  if (!members_.insert_or_assign(lane.at, Member{held}).second) epoch_ = 0;
  names_[lane.source_id] = lane.at.topic;
}

kafka::FetchRequest FetchSession::next_request(bool may_use_ids) {
  const bool with_ids = may_use_ids && !names_.contains(TopicId{});
  if (std::exchange(uses_ids_, with_ids) != with_ids) epoch_ = 0;
  kafka::FetchRequest request;
  request.session_id = id_;
  request.session_epoch = epoch_;
  std::vector<const Lane*> changed;
  for (auto at = members_.begin(); at != members_.end();) {
    Member& member = at->second;
    const Lane& lane = *member.held.lane;
    if (!member.held.is_valid()) {
      if (epoch_ != 0 && member.asked >= 0)
        topic_entry(request.forgotten_topics_data, lane).partitions.push_back(lane.at.partition);
      at = members_.erase(at);
      continue;
    }
    if (std::exchange(member.asked, lane.next) != lane.next || epoch_ == 0) changed.push_back(&lane);
    ++at;
  }
  // The first partitions may fill the answer. Within a session, the source lets them take turns.
  if (epoch_ == 0 && !changed.empty())
    std::ranges::rotate(changed,
                        changed.begin() + static_cast<std::ptrdiff_t>(full_requests_++ % changed.size()));
  for (const Lane* lane : changed)
    topic_entry(request.topics, *lane)
        .partitions.push_back({.partition = lane->at.partition,
                               .current_leader_epoch = lane->leader_epoch,
                               .fetch_offset = lane->next,
                               .partition_max_bytes = FetchSize::kBytesMax});
  return request;
}

void FetchSession::answered(const kafka::FetchResponse& response) {
  // An empty answer to a full request comes from a quota, and has told the source nothing.
  const bool goes_on = response.error_code == ErrorCode::kNone && response.session_id != 0 &&
                       (epoch_ != 0 || !response.responses.empty());
  id_ = response.session_id;
  epoch_ = goes_on ? epoch_ % INT32_MAX + 1 : 0;
}

FetchSession::Member* FetchSession::find(const kafka::FetchResponse::Topic& topic, std::int32_t partition) {
  const auto named = names_.find(topic.topic_id);
  if (uses_ids_ && named == names_.end()) return nullptr;
  const auto found = members_.find({uses_ids_ ? named->second : topic.topic, partition});
  if (found == members_.end() || !found->second.held.is_valid()) return nullptr;
  return !uses_ids_ || found->second.held.lane->source_id == topic.topic_id ? &found->second : nullptr;
}

}  // namespace kontiki::mirror
