// DescribeShareGroupOffsets (API key 90): how far share groups are. Their coordinator knows which groups there
// are; where they are is asked of the leaders of the partitions.

#include "kafka/messages/describe_share_group_offsets.h"

#include "broker/api/groups/describe_run.h"
#include "broker/api/handlers.h"
#include "broker/api/pending_response.h"
#include "broker/queue/share_offsets.h"

#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

namespace kontiki::broker {
namespace {

using kafka::DescribeShareGroupOffsetsRequest;
using kafka::DescribeShareGroupOffsetsResponse;
using kafka::ErrorCode;

using AskedShareTopics = std::optional<std::vector<DescribeShareGroupOffsetsRequest::Topic>>;  // none: all
using PendingOffsets = PendingResponse<DescribeShareGroupOffsetsResponse>::Shared;

DescribeShareGroupOffsetsResponse::Partition show(const ShareOffset& offset, std::int32_t number) {
  return {.partition_index = number,
          .start_offset = offset.start.value,
          .leader_epoch = offset.leader_epoch,
          .lag = offset.lag,
          .error_code = offset.error,
          .error_message = {}};
}

// Of the topics that were asked for, and what was found of them; unknown ones have an error.
void fill(const metadata::Cluster& cluster, const AskedShareTopics& asked,
          const std::vector<ShareOffset>& offsets, DescribeShareGroupOffsetsResponse::Group& shown) {
  std::map<std::string, std::map<std::int32_t, DescribeShareGroupOffsetsResponse::Partition>> found;
  for (const ShareOffset& offset : offsets)
    if (const auto ref = cluster.partition(offset.partition))
      found[ref->topic->name][ref->partition] = show(offset, ref->partition);
  if (asked)
    for (const DescribeShareGroupOffsetsRequest::Topic& topic : *asked)
      for (const std::int32_t number : topic.partitions)
        found[topic.topic_name].try_emplace(number,
                                            show({.error = ErrorCode::kUnknownTopicOrPartition}, number));
  for (auto& [name, partitions] : found) {
    const metadata::Topic* topic = cluster.topic(name);
    auto& answered = shown.topics.emplace_back();
    answered.topic_name = name;
    if (topic != nullptr) answered.topic_id = topic->id;
    for (auto& [number, partition] : partitions) answered.partitions.push_back(std::move(partition));
  }
}

ShareOffsetsCall call_for(const metadata::Cluster& cluster, const std::string& group,
                          const AskedShareTopics& asked) {
  ShareOffsetsCall call{.kind = ShareOffsetsCall::Kind::kDescribe, .group = group, .partitions = {}};
  if (!asked) return call;
  std::set<LogId> named;
  for (const DescribeShareGroupOffsetsRequest::Topic& topic : *asked)
    for (const std::int32_t number : topic.partitions)
      if (const metadata::PartitionInfo* info = cluster.partition(topic.topic_name, number))
        named.insert(info->log_id);
  for (const LogId partition : named) call.partitions.push_back({.partition = partition});
  return call;
}

void look(const PendingOffsets& run, const DescribeQuery& query, const AskedShareTopics& asked) {
  DescribeShareGroupOffsetsResponse::Group& shown = run->response.groups[query.place];
  const bool is_other = query.description.error == group::Error::kNone &&
                        query.description.protocol_type != group::kShareProtocolType;
  const bool is_unlisted = query.description.error == group::Error::kGroupIdNotFound;
  shown.error_code = is_unlisted
                         ? ErrorCode::kNone
                         : code_of(is_other ? group::Error::kGroupIdNotFound : query.description.error);
  if (shown.error_code != ErrorCode::kNone) return run->part_done();
  const ShareOffsetsCall call = call_for(run->shard.cluster(), query.group, asked);
  const auto done = [run, place = query.place, asked](const std::vector<ShareOffset>& offsets) {
    fill(run->shard.cluster(), asked, offsets, run->response.groups[place]);
    run->part_done();
  };
  // Without a known partition there is nobody to ask, and to name none means all.
  const bool names_nothing = asked && call.partitions.empty();
  // A fetch makes a group hold its topic, also if the coordinator does not list the group.
  const bool is_unused = is_unlisted && !run->shard.cluster().holds_any_topic(query.group);
  if (!is_unused && !names_nothing) return ask_share_offsets(run->shard, call, done);
  std::vector<ShareOffset> not_begun;
  for (const auto& named : call.partitions) not_begun.push_back({.partition = named.partition});
  done(not_begun);
}

}  // namespace

void handle(const RequestContext& context, DescribeShareGroupOffsetsRequest request,
            Respond<DescribeShareGroupOffsetsResponse> respond) {
  ShardContext& shard = context.shard;
  const auto run = pending_response(shard, std::move(respond));
  std::map<std::string, AskedShareTopics> asked;  // by group
  std::vector<DescribeQuery> queries;
  for (auto& group : request.groups) {
    if (!asked.emplace(group.group_id, std::move(group.topics)).second) continue;
    auto& shown = run->response.groups.emplace_back();
    shown.group_id = group.group_id;
    shown.error_code = ErrorCode::kNotCoordinator;
    if (const auto coordinator = coordinator_of(shard.cluster(), group.group_id))
      queries.push_back({*coordinator, run->response.groups.size() - 1, group.group_id, {}});
  }
  query_coordinators<DescribeQuery>(shard, std::move(queries), &look_at_group,
                                    [run, asked = std::move(asked)](const std::vector<DescribeQuery>& found) {
                                      for (const DescribeQuery& query : found) {
                                        run->add_part();
                                        look(run, query, asked.at(query.group));
                                      }
                                      run->part_done();
                                    });
}

}  // namespace kontiki::broker
