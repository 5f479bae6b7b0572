#include "remote/jobs_by_session.h"

#include "kafka/messages/share_fetch.h"

#include <utility>

namespace kontiki::remote {
namespace {

constexpr std::int32_t kOpeningEpoch = 0;
constexpr std::int32_t kClosingEpoch = -1;

kafka::ShareFetchRequest empty_share_fetch(const std::string& group, const std::string& member,
                                           std::int32_t epoch) {
  kafka::ShareFetchRequest request;
  request.group_id = group;
  request.member_id = member;
  request.share_session_epoch = epoch;
  request.max_bytes = 0;
  return request;
}

}  // namespace

// A failure or a cancellation closes the connection, and that releases the records.
Task<kafka::TakeJobsResponse> take_by_session(Client& client, std::int32_t leader,
                                              const kafka::TakeJobsRequest& take) {
  kafka::ShareFetchRequest request = empty_share_fetch(take.group_id, take.member_id, kOpeningEpoch);
  request.max_wait_ms = take.max_wait_ms;
  request.min_bytes = 1;
  request.max_bytes = take.max_bytes;
  request.max_records = request.batch_size = take.max_records;
  request.topics.push_back({take.topic_id, {}});
  for (const std::int32_t partition : take.partitions)
    request.topics[0].partitions.push_back({partition, {}});
  auto link = co_await client.take_link(leader);
  const auto response = co_await link->call(request, Wait(take.max_wait_ms));
  co_await check(response.error_code, "take jobs", response.error_message);

  kafka::TakeJobsResponse taken{.lock_ms = response.acquisition_lock_timeout_ms};
  kafka::ShareFetchRequest last = empty_share_fetch(take.group_id, take.member_id, kClosingEpoch);
  last.forgotten_topics_data.push_back({take.topic_id, {}});
  for (const auto& answered : response.responses)
    for (const auto& one : answered.partitions) {
      taken.partitions.push_back({one.partition_index, one.error_code, one.records, one.acquired_records});
      if (!one.acquired_records.empty())
        last.forgotten_topics_data[0].partitions.push_back(one.partition_index);
    }
  const auto ended = co_await link->call(last);
  co_await check(ended.error_code, "take jobs", ended.error_message);
  client.give_back(std::move(link));
  co_return taken;
}

Task<> settle_by_session(Client& client, const QueueName& queue,
                         const std::vector<const Verdict*>& verdicts) {
  const Verdict& first = *verdicts.front();
  const TopicPartition partition{queue.topic, first.receipt.partition};
  const std::string action = "acknowledge the message";
  if (first.ms || first.kind == Verdict::Kind::kGiveBack)
    co_await refuse(
        Code::kBadRequest,
        "This job was taken before all brokers were upgraded, so it can only be accepted, released, "
        "rejected or extended, and without a time.");
  const TopicRef topic = co_await client.topic(queue.topic);
  const std::int32_t leader = co_await client.leader_of(partition);
  auto link = co_await client.take_link(leader);
  // A session without partitions releases nothing when it ends.
  const kafka::ShareFetchRequest opening =
      empty_share_fetch(queue.group, first.receipt.member, kOpeningEpoch);
  const auto opened = co_await link->call(opening);
  co_await check(opened.error_code, action, opened.error_message);

  kafka::ShareAcknowledgeRequest request;
  request.group_id = queue.group;
  request.member_id = first.receipt.member;
  request.share_session_epoch = kClosingEpoch;
  request.is_renew_ack = first.kind == Verdict::Kind::kExtend;
  request.topics.push_back({topic->topic_id, {{partition.partition, {}}}});
  auto& batches = request.topics[0].partitions[0].acknowledgement_batches;
  for (const Verdict* verdict : verdicts)
    if (const std::int64_t offset = verdict->receipt.offset;
        batches.empty() || batches.back().last_offset < offset)
      batches.push_back({offset, offset, {static_cast<std::int8_t>(first.kind)}});
  const auto response = co_await link->call(request);
  co_await check(response.error_code, action, response.error_message);
  client.give_back(std::move(link));
  const auto* of_topic = co_await only_entry(response.responses);
  const auto& answer = *co_await only_entry(of_topic->partitions);
  co_await check(answer.error_code, action, answer.error_message);
}

}  // namespace kontiki::remote
