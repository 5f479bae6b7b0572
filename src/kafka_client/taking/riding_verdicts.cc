#include "kafka_client/taking/riding_verdicts.h"

#include "kafka_client/taking/job_errors.h"
#include "kafka_client/taking/job_protocol.h"

#include <algorithm>
#include <utility>

namespace kontiki::kafka_client {

bool RidingVerdicts::may_ride(const kafka::MetadataResponse::Topic& topic, std::int32_t leader) const {
  const QueueMarks marks = marks_of(queue_.group, topic.topic_id);
  return std::ranges::all_of(verdicts_, [&](const Verdict& one) {
    const Receipt& receipt = one.receipt;
    return !receipt.is_of_session && receipt.marks() == marks && receipt.partition >= 0 &&
           receipt.partition < std::ssize(topic.partitions) &&
           topic.partitions[static_cast<std::size_t>(receipt.partition)].leader_id == leader;
  });
}

void RidingVerdicts::send_apart() {
  if (!ruled_ && !settling_) settling_ = settle(client_, queue_, verdicts_);
}

void RidingVerdicts::board(const kafka::MetadataResponse::Topic& topic, std::int32_t leader,
                           kafka::TakeJobsRequest& request) {
  const bool is_its_queue = topic.name == queue_.topic && request.group_id == queue_.group;
  if (std::exchange(has_boarded_, true) || !is_its_queue || !may_ride(topic, leader)) return send_apart();
  request.verdicts.reserve(verdicts_.size());
  for (const Verdict& one : verdicts_) request.verdicts.push_back(as_sent(one));
}

// A leader that refuses the take has skipped the verdicts, and sends no results.
void RidingVerdicts::alight(const kafka::TakeJobsResponse& response) {
  if (ruled_ || settling_) return;
  const auto has_error = [](const auto& result) { return result.error_code != kafka::ErrorCode::kNone; };
  if (response.results.size() != verdicts_.size() || std::ranges::any_of(response.results, has_error))
    return send_apart();
  ruled_.emplace().reserve(verdicts_.size());
  for (const auto& result : response.results) ruled_->emplace_back(static_cast<Ruling>(result.ruling));
}

Task<Rulings> RidingVerdicts::rulings(std::optional<std::int64_t> patience_us) {
  if (ruled_) co_return std::move(*ruled_);
  send_apart();
  if (!settling_) co_return Rulings();
  Task<Rulings> settling = std::move(*settling_);
  if (patience_us && !settling.is_done()) {
    Signal ended(client_.loop());
    settling.when_done([&ended] { ended.notify(); });
    co_await ended.wait_until(client_.loop().now_us() + *patience_us);
    if (!settling.is_done()) {
      const Outcome<> late = check(kafka::ErrorCode::kRequestTimedOut, kSettleAction);
      Rulings open(verdicts_.size(), unexpected(late.error()));
      co_return open;
    }
  }
  co_return co_await settling;
}

}  // namespace kontiki::kafka_client
