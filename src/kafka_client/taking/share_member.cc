#include "kafka_client/taking/share_member.h"

#include "kafka/messages/share_group_heartbeat.h"

#include <fmt/format.h>

namespace kontiki::kafka_client {
namespace {

constexpr std::int32_t kLeavingEpoch = -1;
constexpr std::int64_t kUnassignedPauseUs = 100 * kMillisecondUs;
constexpr std::int64_t kFailedHeartbeatPauseUs = 500 * kMillisecondUs;

}  // namespace

Task<> ShareMember::heartbeat() {
  using kafka::ErrorCode;
  if (coordinator_ < 0) coordinator_ = co_await client_.coordinator_of(queue_.group);
  const std::int32_t coordinator = std::exchange(coordinator_, -1);
  const kafka::ShareGroupHeartbeatRequest request{queue_.group, id_, epoch_, {}, std::vector{queue_.topic}};
  const auto answer = co_await client_.call(coordinator, request);
  const ErrorCode error = answer.error_code;
  if (epoch_ > 0 && (error == ErrorCode::kUnknownMemberId || error == ErrorCode::kFencedMemberEpoch ||
                     error == ErrorCode::kGroupIdNotFound)) {
    epoch_ = 0;
    interval_us_ = 0;
    co_return;
  }
  co_await check(error, fmt::format("join share group '{}'", queue_.group), answer.error_message);
  coordinator_ = coordinator;
  epoch_ = answer.member_epoch;
  if (answer.assignment) {
    assigned_.clear();
    for (const auto& topic : answer.assignment->topic_partitions) {
      topic_id_ = topic.topic_id;
      assigned_ = topic.partitions;
    }
  }
  interval_us_ = assigned_.empty() ? kUnassignedPauseUs : answer.heartbeat_interval_ms * kMillisecondUs;
}

Task<> ShareMember::join() {
  auto step = [this] { return heartbeat(); };
  co_await client_.insist(step);
  staying_ = stay();
}

Task<> ShareMember::stay() {
  while (state_) {
    co_await client_.loop().pause(interval_us_);
    const Task<> beating = heartbeat();
    const auto beaten = co_await attempt(beating);
    if (beaten) continue;
    interval_us_ = kFailedHeartbeatPauseUs;
    if (!is_worth_waiting(beaten.error())) state_ = beaten;
  }
}

Task<> ShareMember::leave() {
  staying_ = {};
  if (epoch_ == 0) co_return;
  if (coordinator_ < 0) coordinator_ = co_await client_.coordinator_of(queue_.group);
  const kafka::ShareGroupHeartbeatRequest request{queue_.group, id_, kLeavingEpoch, {}, {}};
  co_await client_.call(coordinator_, request);
}

}  // namespace kontiki::kafka_client
