#include "kafka_client/jobs/job_ends.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <string>

namespace kontiki::kafka_client {

Task<kafka::AwaitJobsResponse> await_jobs(Client& client, kafka::AwaitJobsRequest request) {
  const TopicPartition at{request.topic, request.partition};
  const std::string action = fmt::format("wait for jobs of the queue '{}'", request.topic);
  const Need need = need_of(kafka::ApiKey::kAwaitJobs, request, request.topic);
  const std::int64_t wait_us = request.timeout_ms * kMillisecondUs;
  const std::int64_t until_us = client.loop().now_us() + wait_us;
  auto step = [&]() -> Task<kafka::AwaitJobsResponse> {
    const std::int64_t left_us = std::max<std::int64_t>(until_us - client.loop().now_us(), 0);
    request.timeout_ms = static_cast<std::int32_t>(left_us / kMillisecondUs);
    const Wait wait(request.timeout_ms);
    kafka::AwaitJobsResponse answer = co_await client.call_leader(at, request, wait);
    co_await client.check_needing(answer.error_code, action, need);
    co_return answer;
  };
  const auto asking = client.insist(step, wait_us + client.patience_us());
  co_return co_await asking;
}

}  // namespace kontiki::kafka_client
