#include "kafka_client/tier_figures.h"

#include "kafka/messages/describe_log_dirs.h"
#include "kafka_client/offsets.h"
#include "records/json_fields.h"

namespace kontiki::kafka_client {
namespace {

Task<> ask_leader_for_tiers(Client& client, std::int32_t leader,
                            const std::vector<TopicPartition>& partitions, TiersFigures& into) {
  kafka::DescribeLogDirsRequest request;
  request.include_tier = true;
  for (const TopicPartition& one : partitions)
    entry_for(request.topics.value(), &kafka::DescribeLogDirsRequest::Topic::topic, one.topic)
        .partitions.push_back(one.partition);
  const auto response = co_await client.call(leader, request);
  for (const auto& folder : response.results)
    for (const auto& topic : folder.topics)
      for (const auto& one : topic.partitions) {
        const auto wanted = into.find({topic.name, one.partition_index});
        if (wanted == into.end()) continue;
        wanted->second.local_bytes = one.partition_size;
        // A broker that no longer leads gives no time, and its other figures may be old.
        if (one.upload_lag_ms >= 0)
          wanted->second = {one.partition_size, one.bucket_bytes, one.upload_lag_messages, one.upload_lag_ms};
      }
}

}  // namespace

Task<TiersFigures> tier_figures(Client& client, const std::vector<TopicPartition>& partitions) {
  TiersFigures all;
  for (const TopicPartition& one : partitions) all[one];
  const auto finding = client.by_leader(partitions);
  const auto led = co_await attempt(finding);
  if (!led) co_return all;
  std::vector<Task<>> asked;
  for (const auto& [leader, its] : *led) asked.push_back(ask_leader_for_tiers(client, leader, its, all));
  for (const Task<>& one : asked) {
    const auto answered = co_await attempt(one);
    if (!answered) client.forget_topics();
  }
  co_return all;
}

void add_tier_json(const TierFigures& figures, boost::json::object& into) {
  into["bucket_bytes"] = records::number_json(figures.bucket_bytes);
  into["upload_lag_messages"] = records::number_json(figures.lag_messages);
  into["upload_lag_ms"] = records::number_json(figures.lag_ms);
}

}  // namespace kontiki::kafka_client
