#include "kafka_client/taking/tether.h"

#include "kafka_client/taking/job_errors.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kontiki::kafka_client {

std::shared_ptr<Tether> new_tether(ClientRef client) {
  return std::make_shared<Tether>(std::move(client));
}

const std::string& member_of(const Tether& tether) {
  return tether.member();
}

std::string Tether::next_take_digits() {
  return fmt::format("{:x}", ++takes_);
}

Task<> Tether::tie(std::int32_t leader, const kafka::TakeJobsRequest& take) {
  Line& line = lines_[leader];
  while (line.is_busy) co_await tied_.wait();
  if (line.link == nullptr || line.link->is_closed()) {
    line.link.reset();
    line.partitions.clear();
  }
  const auto is_tied = [&](std::int32_t partition) {
    return line.partitions.contains({take.group_id, take.topic_id, partition});
  };
  if (std::ranges::all_of(take.partitions, is_tied)) co_return;
  kafka::TakeJobsRequest request = take;
  request.action = kafka::TakeJobsRequest::kTether;
  request.member_id = member_;
  request.taker = {};
  request.may_begin = true;
  request.verdicts.clear();
  Future<Outcome<>> told(client_->loop().executor);
  line.tying = send(line, leader, std::move(request), told.setter());
  const Task<Outcome<>> telling = wait_for(std::move(told));
  Outcome<> outcome = co_await telling;
  co_await std::move(outcome);
}

// It goes on when the take is cancelled.
Task<> Tether::send(Line& line, std::int32_t leader, kafka::TakeJobsRequest request, Setter<Outcome<>> tell) {
  line.is_busy = true;
  QueueName queue;
  queue.topic = client_->known_name_of(request.topic_id);
  queue.group = request.group_id;
  const Task<kafka::TakeJobsResponse> calling = call(line, leader, request);
  const auto response = co_await attempt(calling);
  if (!response) line.link.reset();
  const Outcome<> outcome = response ? check_jobs(*client_, queue, response->error_code, "take jobs")
                                     : unexpected(response.error());
  if (outcome)
    for (const std::int32_t partition : request.partitions)
      line.partitions.emplace(request.group_id, request.topic_id, partition);
  line.is_busy = false;
  tell(outcome);
  tied_.notify();
}

Task<kafka::TakeJobsResponse> Tether::call(Line& line, std::int32_t leader,
                                           const kafka::TakeJobsRequest& request) {
  if (line.link == nullptr) line.link = co_await client_->take_link(leader);
  co_return co_await line.link->call(request);
}

}  // namespace kontiki::kafka_client
