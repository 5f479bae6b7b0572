// commit_offsets: the common part of OffsetCommit and TxnOffsetCommit: the partitions that exist go to the
// group's coordinator, and each gets its answer.
#pragma once

#include "broker/api/coordinators.h"
#include "broker/api/request.h"
#include "broker/cluster/gone_topics.h"

#include <cstddef>
#include <string>
#include <utility>
#include <vector>

namespace kontiki::broker {

// `commit`: without its partitions, which are those of the request. `is_by_id`: the request's version has topic ids.
template <class Request, class Response>
void commit_offsets(ShardContext& shard, Request& request, group::CommitRequest commit,
                    Respond<Response> respond, [[maybe_unused]] bool is_by_id = false) {
  struct Run {
    ShardContext& shard;
    Respond<Response> respond;
    Response response;
    std::vector<std::pair<std::size_t, std::size_t>> places;  // in the response, by the coordinator's parts
    std::vector<std::pair<std::size_t, TopicId>> unknown;     // topics of the response

    void finish() && {
      std::vector<TopicId> ids;
      for (const auto& one : unknown) ids.push_back(one.second);
      GoneTopics& gone = shard.gone_topics();
      gone.check(std::move(ids), [run = std::move(*this)]() mutable { run.answer(); });
    }
    void answer() {
      for (const auto& [topic, id] : unknown)
        for (auto& partition : response.topics[topic].partitions)
          partition.error_code = shard.gone_topics().has(id) ? kafka::ErrorCode::kUnknownTopicId
                                                             : kafka::ErrorCode::kCoordinatorLoadInProgress;
      for (const auto& topic : response.topics)
        for (const auto& partition : topic.partitions) shard.count_error(partition.error_code);
      respond(response);
    }
  };
  Run run{shard, std::move(respond), {}, {}, {}};
  for (auto& topic : request.topics) {
    const metadata::Topic* known = shard.cluster().topic(topic.name);
    auto& shown = run.response.topics.emplace_back();
    shown.name = topic.name;
    if constexpr (requires { topic.topic_id; }) {
      shown.topic_id = topic.topic_id;
      if (is_by_id && known == nullptr)
        run.unknown.emplace_back(run.response.topics.size() - 1, topic.topic_id);
    }
    for (auto& wanted : topic.partitions) {
      auto& partition = shown.partitions.emplace_back();
      partition.partition_index = wanted.partition_index;
      if (known == nullptr || wanted.partition_index < 0 ||
          static_cast<std::size_t>(wanted.partition_index) >= known->partitions.size()) {
        partition.error_code = kafka::ErrorCode::kUnknownTopicOrPartition;
        continue;
      }
      if (commit.is_copied && !known->is_copy()) {
        partition.error_code = kafka::ErrorCode::kPolicyViolation;
        continue;
      }
      run.places.emplace_back(run.response.topics.size() - 1, shown.partitions.size() - 1);
      commit.partitions.push_back({.partition = {topic.name, wanted.partition_index},
                                   .offset = Offset(wanted.committed_offset),
                                   .leader_epoch = wanted.committed_leader_epoch,
                                   .metadata = std::move(wanted.committed_metadata).value_or(""),
                                   .topic_id = known->id});
    }
  }
  if (commit.partitions.empty()) return std::move(run).finish();
  const std::string group = commit.caller.group;
  ask_coordinator(shard, group, std::move(commit),
                  [run = std::move(run)](const group::ListAnswer& answer) mutable {
                    for (std::size_t i = 0; i < run.places.size(); ++i) {
                      const auto& [topic, partition] = run.places[i];
                      run.response.topics[topic].partitions[partition].error_code = code_of(answer, i);
                    }
                    std::move(run).finish();
                  });
}

}  // namespace kontiki::broker
