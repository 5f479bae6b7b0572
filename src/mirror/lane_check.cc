#include "mirror/lane_check.h"

#include "mirror/tail_check.h"

#include <algorithm>
#include <map>

namespace kontiki::mirror {
namespace {

using LanePlaces = std::map<TopicPartition, std::size_t>;

// An answer may leave a partition out.
constexpr LaneVerdict kUnanswered{LaneVerdict::Kind::kUnknown, -1, ErrorCode::kLeaderNotAvailable};

Task<> check_epochs(kafka_client::Link& link, const std::vector<LaneTurn>& lanes,
                    std::vector<LaneVerdict>& verdicts) {
  if (!link.version_of(kafka::ApiKey::kOffsetForLeaderEpoch)) co_return;
  LanePlaces asked;
  for (std::size_t i = 0; i < lanes.size(); ++i)
    if (has_epoch_to_check(*lanes[i].lane)) asked[lanes[i].lane->at] = i;
  if (asked.empty()) co_return;
  kafka::OffsetForLeaderEpochRequest request;
  request.replica_id = -1;
  for (const auto& [at, i] : asked) {
    entry_for(request.topics, &kafka::OffsetForLeaderEpochRequest::Topic::topic, at.topic)
        .partitions.push_back({at.partition, lanes[i].lane->leader_epoch, lanes[i].lane->epoch});
    verdicts[i] = kUnanswered;
  }
  const auto response = co_await link.call(request);
  for (const auto& topic : response.topics)
    for (const auto& one : topic.partitions)
      if (const auto found = asked.find({topic.topic, one.partition}); found != asked.end())
        verdicts[found->second] = judge_epoch(*lanes[found->second].lane, one);
}

Task<> check_ranges(kafka_client::Link& link, const std::vector<LaneTurn>& lanes,
                    std::vector<LaneVerdict>& verdicts) {
  LanePlaces asked;
  for (std::size_t i = 0; i < lanes.size(); ++i)
    if (lanes[i].lane->is_outside && verdicts[i] == LaneVerdict{}) asked[lanes[i].lane->at] = i;
  if (asked.empty()) co_return;
  std::vector<TopicPartition> partitions;
  for (const auto& [at, i] : asked) partitions.push_back(at);
  const Offsets starts = co_await offsets_by_link(link, partitions, kafka_client::kBeginning);
  const Offsets ends = co_await offsets_by_link(link, partitions, kafka_client::kEnd);
  for (const auto& [at, i] : asked)
    verdicts[i] = starts.contains(at) && ends.contains(at)
                      ? judge_range(*lanes[i].lane, starts.at(at), ends.at(at))
                      : kUnanswered;
}

// A recovery at the source closes all connections, so no gap appears while a lane is on its feed.
Task<> learn_gaps(kafka_client::Link& link, const std::vector<LaneTurn>& lanes) {
  std::vector<TopicPartition> asked;
  for (const LaneTurn& held : lanes) asked.push_back(held.lane->at);
  std::ranges::sort(asked);
  auto gaps = co_await gaps_by_link(link, asked);
  for (const LaneTurn& held : lanes) held.lane->source_gaps = gaps[held.lane->at];
}

}  // namespace

LaneVerdict judge_epoch(const Lane& lane, const kafka::OffsetForLeaderEpochResponse::Partition& answer) {
  using enum LaneVerdict::Kind;
  if (answer.error_code != ErrorCode::kNone) return {kUnknown, -1, answer.error_code};
  if (answer.end_offset < 0) return {kOlderLeader};
  // An older epoch in the answer means that the source lacks the copy's last batch, however long its log is.
  if (answer.leader_epoch < lane.epoch || answer.end_offset < lane.end)
    return {kCutBack, std::min(answer.end_offset, lane.end - 1)};
  return {};
}

LaneVerdict judge_range(const Lane& lane, std::int64_t source_start, std::int64_t source_end) {
  if (source_start > lane.end) return {LaneVerdict::Kind::kOvertaken, source_start};
  if (source_end < lane.end) return {LaneVerdict::Kind::kCutBack, source_end};
  return {};
}

Task<std::vector<LaneVerdict>> check_lanes(kafka_client::Link& link, const std::vector<LaneTurn>& lanes) {
  std::vector<LaneVerdict> verdicts(lanes.size());
  co_await check_epochs(link, lanes, verdicts);
  co_await check_ranges(link, lanes, verdicts);
  co_await learn_gaps(link, lanes);
  co_return verdicts;
}

}  // namespace kontiki::mirror
