#include "kafka_client/jobs/share_records.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kontiki::kafka_client {
namespace {

constexpr std::size_t kDescribedAtOnce = 2000;  // partitions in one request

Task<> add_share_records(Client& client, std::int32_t leader, kafka::DescribeShareRecordsRequest request,
                         const std::vector<TopicPartition>& partitions, ShareRecords& into) {
  for (std::size_t first = 0; first < partitions.size(); first += kDescribedAtOnce) {
    const std::size_t end = std::min(first + kDescribedAtOnce, partitions.size());
    request.topics.clear();
    for (std::size_t i = first; i < end; ++i)
      entry_for(request.topics, &kafka::DescribeShareRecordsRequest::Topic::name, partitions[i].topic)
          .partitions.push_back(partitions[i].partition);
    auto response = co_await client.call(leader, request, Wait(request.moves_wait_ms));
    if (response.error_code != kafka::ErrorCode::kNone)
      for (std::size_t i = first; i < end; ++i) into[partitions[i]].error_code = response.error_code;
    for (auto& topic : response.topics)
      for (auto& one : topic.partitions) into[{topic.name, one.partition_index}] = std::move(one);
  }
}

}  // namespace

Task<ShareRecords> describe_share_records(Client& client, const std::string& group,
                                          const std::vector<TopicPartition>& partitions,
                                          std::int32_t ranges_max) {
  const kafka::DescribeShareRecordsRequest request{.group_id = group, .topics = {}, .ranges_max = ranges_max};
  co_return co_await describe_share_records(client, request, partitions);
}

Task<ShareRecords> describe_share_records(Client& client, const kafka::DescribeShareRecordsRequest& request,
                                          const std::vector<TopicPartition>& partitions) {
  ShareRecords all;
  for (const TopicPartition& one : partitions) all[one].error_code = kafka::ErrorCode::kLeaderNotAvailable;
  const auto led = co_await client.by_leader(partitions);
  std::vector<Task<>> asked;
  for (const auto& [leader, its] : led) asked.push_back(add_share_records(client, leader, request, its, all));
  for (const Task<>& one : asked) {
    const Outcome<> answered = co_await attempt(one);
    if (!answered) client.forget_topics();
  }
  co_return all;
}

Task<Offsets> share_starts(Client& client, const std::string& group,
                           const std::vector<TopicPartition>& partitions) {
  Offsets starts;
  std::vector<TopicPartition> open = partitions;
  auto step = [&]() -> Task<> {
    const ShareRecords found = co_await describe_share_records(client, group, open, 0);
    open.clear();
    kafka::ErrorCode error = kafka::ErrorCode::kNone;
    for (const auto& [at, one] : found) {
      if (one.error_code != kafka::ErrorCode::kNone) {
        error = one.error_code;
        open.push_back(at);
      } else if (one.start_offset >= 0) {
        starts[at] = first_unfinished(one);
      }
    }
    if (!open.empty())
      co_await client.check_needing(error, fmt::format("read the offsets of the group '{}'", group),
                                    Need(AclOperation::kDescribe, open.back().topic, group));
  };
  co_await client.insist(step);
  co_return starts;
}

}  // namespace kontiki::kafka_client
