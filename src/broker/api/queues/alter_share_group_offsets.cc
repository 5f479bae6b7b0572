// AlterShareGroupOffsets (API key 91): a share group without members begins anew at other offsets. It is made if
// there is none yet.

#include "kafka/messages/alter_share_group_offsets.h"

#include "broker/api/coordinators.h"
#include "broker/api/handlers.h"
#include "broker/api/permissions.h"
#include "broker/queue/group_subscriptions.h"
#include "broker/queue/share_offsets.h"
#include "kafka/dead_letter.h"
#include "metadata/mirrors.h"
#include "metadata/queues.h"
#include "metadata/settings/group_configs.h"

#include <algorithm>
#include <map>
#include <utility>

namespace kontiki::broker {
namespace {

using kafka::AlterShareGroupOffsetsRequest;
using kafka::AlterShareGroupOffsetsResponse;
using kafka::ErrorCode;

constexpr std::int64_t kHoldFromOldestUs = 5'000'000;

AlterShareGroupOffsetsResponse refuse_to_alter(ErrorCode error) {
  AlterShareGroupOffsetsResponse response;
  response.error_code = error;
  if (error == ErrorCode::kNonEmptyGroup)
    response.error_message = "The share group has members: stop them first.";
  return response;
}

AlterShareGroupOffsetsResponse answer_of(const metadata::Cluster& cluster,
                                         const AlterShareGroupOffsetsRequest& request,
                                         const std::vector<ShareOffset>& offsets) {
  std::map<LogId, ErrorCode> errors;
  for (const ShareOffset& offset : offsets) errors[offset.partition] = offset.error;
  AlterShareGroupOffsetsResponse response;
  for (const AlterShareGroupOffsetsRequest::Topic& topic : request.topics) {
    auto& shown = response.responses.emplace_back();
    shown.topic_name = topic.topic_name;
    if (const metadata::Topic* known = cluster.topic(topic.topic_name)) shown.topic_id = known->id;
    for (const AlterShareGroupOffsetsRequest::Partition& partition : topic.partitions) {
      const auto* info = cluster.partition(topic.topic_name, partition.partition_index);
      const auto error = info == nullptr ? errors.end() : errors.find(info->log_id);
      shown.partitions.push_back({partition.partition_index,
                                  error == errors.end() ? ErrorCode::kUnknownTopicOrPartition : error->second,
                                  {}});
    }
  }
  return response;
}

// The position of a topic's redrive is no reader: it stands at the start of each partition in which it has not begun.
std::vector<TopicId> topics_read(const metadata::Cluster& cluster,
                                 const AlterShareGroupOffsetsRequest& request) {
  std::vector<TopicId> topics;
  for (const AlterShareGroupOffsetsRequest::Topic& topic : request.topics) {
    const metadata::Topic* known = cluster.topic(topic.topic_name);
    if (known != nullptr && request.group_id != kafka::redrive_group(topic.topic_name))
      topics.push_back(known->id);
  }
  return topics;
}

// No setting names the group's start, and only hold_from_oldest() has given it topics.
bool has_no_start(const metadata::Cluster& cluster, const std::string& group) {
  if (cluster.configs_of_group(group).contains("share.auto.offset.reset")) return false;
  return std::ranges::all_of(cluster.topics(), [&](const auto& one) {
    const metadata::GroupSubscriptions& holds = cluster.subscriptions_of(one.second.id);
    const auto hold = holds.find(group);
    if (hold == holds.end()) return true;
    const bool is_own_queue = one.first == group && metadata::is_queue(one.second.configs);
    return hold->second.partitions == 0 && !is_own_queue;
  });
}

// A request that names one topic and no partition lets a group without a start read it from the oldest record.
// So begins the group of a worker that may not change settings. Unlike offsets, a repeated request moves nothing.
void hold_from_oldest(ShardContext& shard, const std::string& group, const std::vector<TopicId>& topics,
                      HoldsDone done) {
  if (topics.empty() || shard.cluster().topic(topics.front())->is_copy() ||
      !has_no_start(shard.cluster(), group))
    return done(ErrorCode::kNone);
  // After this wait, the broker also knows a start that was just set through another one.
  await_releases(shard,
                 [&shard, group, topic = topics.front(), done = std::move(done)](ErrorCode error) mutable {
                   if (error != ErrorCode::kNone || !has_no_start(shard.cluster(), group)) return done(error);
                   shard.submit(metadata::MakeQueue{.holds = {{group, topic}}}, kHoldFromOldestUs,
                                [done = std::move(done)](const SubmitResult& result) mutable {
                                  done(result ? ErrorCode::kNone : ErrorCode::kCoordinatorNotAvailable);
                                });
                 });
}

void alter_share_offsets(ShardContext& shard, AlterShareGroupOffsetsRequest request,
                         Respond<AlterShareGroupOffsetsResponse> respond) {
  const std::string group = request.group_id;
  ask_coordinator(
      shard, group, FreeShareGroupAsk{group, true},
      [&shard, request = std::move(request),
       respond = std::move(respond)](group::ErrorAnswer answer) mutable {
        shard.count_error(code_of(answer.error));
        if (answer.error != group::Error::kNone) return respond(refuse_to_alter(code_of(answer.error)));
        ShareOffsetsCall call{
            .kind = ShareOffsetsCall::Kind::kBegin, .group = request.group_id, .partitions = {}};
        for (const AlterShareGroupOffsetsRequest::Topic& topic : request.topics)
          for (const AlterShareGroupOffsetsRequest::Partition& one : topic.partitions)
            if (const auto* info = shard.cluster().partition(topic.topic_name, one.partition_index))
              call.partitions.push_back({info->log_id, Offset(one.start_offset)});
        const bool names_only_a_topic =
            request.topics.size() == 1 && request.topics.front().partitions.empty();
        const auto topics =
            names_only_a_topic ? topics_read(shard.cluster(), request) : std::vector<TopicId>();
        auto done = [&shard, request = std::move(request), respond = std::move(respond)](
                        ErrorCode held, const std::vector<ShareOffset>& offsets) mutable {
          if (held != ErrorCode::kNone) return respond(refuse_to_alter(held));
          hold_topics(shard, request.group_id, topics_read(shard.cluster(), request),
                      [response = answer_of(shard.cluster(), request, offsets),
                       respond = std::move(respond)](ErrorCode error) mutable {
                        respond(error == ErrorCode::kNone ? response : refuse_to_alter(error));
                      });
        };
        // To name no partition means all, and their offsets are not known.
        if (call.partitions.empty())
          return hold_from_oldest(shard, call.group, topics,
                                  [then = std::move(done)](ErrorCode held) mutable { then(held, {}); });
        ask_share_offsets(shard, call,
                          [then = std::move(done)](const std::vector<ShareOffset>& offsets) mutable {
                            then(ErrorCode::kNone, offsets);
                          });
      });
}

// A worker that may not change the settings of its new group cannot prepare it. The group begins only if somebody
// has chosen its dead-letter topic, and it then skips aborted records unless its settings say otherwise.
void hold_for_reader(ShardContext& shard, AlterShareGroupOffsetsRequest asked,
                     Respond<AlterShareGroupOffsetsResponse> answer) {
  await_releases(
      shard, [&shard, request = std::move(asked), respond = std::move(answer)](ErrorCode error) mutable {
        if (error != ErrorCode::kNone) return respond(refuse_to_alter(error));
        const metadata::Cluster& cluster = shard.cluster();
        const metadata::Topic* topic = cluster.topic(request.topics.front().topic_name);
        if (topic == nullptr || topic->is_copy() || metadata::is_queue(topic->configs) ||
            cluster.holds_any_topic(request.group_id))
          return alter_share_offsets(shard, std::move(request), std::move(respond));
        const metadata::Configs& configs = cluster.configs_of_group(request.group_id);
        if (!configs.contains(std::string(metadata::kDeadLetterTopic))) {
          AlterShareGroupOffsetsResponse refusal = refuse_to_alter(ErrorCode::kGroupAuthorizationFailed);
          refusal.error_message = "The group has no dead-letter topic, and this user may not give it one.";
          return respond(refusal);
        }
        if (configs.contains("share.isolation.level"))
          return alter_share_offsets(shard, std::move(request), std::move(respond));
        const metadata::SetGroupConfigs isolation{
            .group = request.group_id, .set = {{"share.isolation.level", "read_committed"}}, .remove = {}};
        shard.submit(isolation, kHoldFromOldestUs,
                     [&shard, wanted = std::move(request),
                      then = std::move(respond)](const SubmitResult& result) mutable {
                       if (!result) return then(refuse_to_alter(ErrorCode::kCoordinatorNotAvailable));
                       alter_share_offsets(shard, std::move(wanted), std::move(then));
                     });
      });
}

}  // namespace

void handle(const RequestContext& context, AlterShareGroupOffsetsRequest request,
            Respond<AlterShareGroupOffsetsResponse> respond) {
  ShardContext& shard = context.shard;
  // A puller names no partitions: it only makes the group.
  for (const AlterShareGroupOffsetsRequest::Topic& topic : request.topics) {
    const metadata::Topic* known = shard.cluster().topic(topic.topic_name);
    if (known == nullptr || !known->is_copy() || topic.partitions.empty()) continue;
    AlterShareGroupOffsetsResponse refusal = refuse_to_alter(ErrorCode::kPolicyViolation);
    refusal.error_message = metadata::copy_refusal(topic.topic_name);
    return respond(refusal);
  }
  const bool only_holds = request.topics.size() == 1 && request.topics.front().partitions.empty();
  if (only_holds && context.caller != nullptr &&
      !context.caller->may(metadata::AclOperation::kAlterConfigs, metadata::AclResource::kGroup,
                           request.group_id))
    return hold_for_reader(shard, std::move(request), std::move(respond));
  alter_share_offsets(shard, std::move(request), std::move(respond));
}

}  // namespace kontiki::broker
