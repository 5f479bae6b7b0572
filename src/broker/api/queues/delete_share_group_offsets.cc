// DeleteShareGroupOffsets (API key 92): a share group without members forgets that it has read topics.

#include "kafka/messages/delete_share_group_offsets.h"

#include "broker/api/coordinators.h"
#include "broker/api/handlers.h"
#include "broker/api/queues/letter_kind.h"
#include "broker/queue/group_subscriptions.h"
#include "broker/queue/share_offsets.h"
#include "kafka/dead_letter.h"
#include "metadata/queues.h"

#include <algorithm>
#include <map>
#include <utility>

namespace kontiki::broker {
namespace {

using kafka::DeleteShareGroupOffsetsRequest;
using kafka::DeleteShareGroupOffsetsResponse;
using kafka::ErrorCode;

DeleteShareGroupOffsetsResponse refuse_to_forget(ErrorCode error) {
  DeleteShareGroupOffsetsResponse response;
  response.error_code = error;
  if (error == ErrorCode::kNonEmptyGroup)
    response.error_message = "The share group has members: stop them first.";
  if (error == ErrorCode::kGroupSubscribedToTopic)
    response.error_message = "The group of a queue cannot forget its jobs: purge or delete the queue.";
  return response;
}

DeleteShareGroupOffsetsResponse answer_of(const metadata::Cluster& cluster,
                                          const DeleteShareGroupOffsetsRequest& request,
                                          const std::vector<ShareOffset>& offsets) {
  std::map<std::string, ErrorCode> errors;  // of each topic one, if there is any
  for (const ShareOffset& offset : offsets)
    if (const auto ref = cluster.partition(offset.partition); ref && offset.error != ErrorCode::kNone)
      errors[ref->topic->name] = offset.error;
  DeleteShareGroupOffsetsResponse response;
  for (const DeleteShareGroupOffsetsRequest::Topic& topic : request.topics) {
    auto& shown = response.responses.emplace_back();
    shown.topic_name = topic.topic_name;
    const metadata::Topic* known = cluster.topic(topic.topic_name);
    if (known != nullptr) shown.topic_id = known->id;
    const auto error = errors.find(topic.topic_name);
    if (known == nullptr)
      shown.error_code = ErrorCode::kUnknownTopicOrPartition;
    else if (error != errors.end())
      shown.error_code = error->second;
  }
  return response;
}

void forget_topics(ShardContext& shard, DeleteShareGroupOffsetsRequest request,
                   Respond<DeleteShareGroupOffsetsResponse> respond) {
  const std::string group = request.group_id;
  ShareOffsetsCall call{.kind = ShareOffsetsCall::Kind::kForget, .group = group, .partitions = {}};
  std::vector<TopicId> topics;
  for (const DeleteShareGroupOffsetsRequest::Topic& topic : request.topics)
    if (const metadata::Topic* known = shard.cluster().topic(topic.topic_name)) {
      topics.push_back(known->id);
      for (const auto& partition : known->partitions)
        call.partitions.push_back({.partition = partition.log_id});
    }
  // To name no topic would mean all.
  if (topics.empty()) return respond(answer_of(shard.cluster(), request, {}));
  auto forget = [&shard, call = std::move(call), request = std::move(request),
                 respond = std::move(respond)](ErrorCode error) mutable {
    if (error != ErrorCode::kNone) return respond(refuse_to_forget(error));
    ask_share_offsets(shard, call,
                      [&shard, request = std::move(request),
                       respond = std::move(respond)](const std::vector<ShareOffset>& offsets) mutable {
                        respond(answer_of(shard.cluster(), request, offsets));
                      });
  };
  release_topics(shard, group, std::move(topics), std::move(forget));
}

}  // namespace

void handle(const RequestContext& context, DeleteShareGroupOffsetsRequest request,
            Respond<DeleteShareGroupOffsetsResponse> respond) {
  ShardContext& shard = context.shard;
  const std::string group = request.group_id;
  if (metadata::queue_named(shard.cluster(), group) != nullptr &&
      std::ranges::count(request.topics, group, &DeleteShareGroupOffsetsRequest::Topic::topic_name) > 0)
    return respond(refuse_to_forget(ErrorCode::kGroupSubscribedToTopic));
  // The group of a copy follows that of the mirror's source.
  const auto is_its_topic = [&](const auto& one) {
    const metadata::Topic* topic = shard.cluster().topic(one.topic_name);
    return topic != nullptr && !topic->is_copy() && kafka::redrive_group(topic->name) == group;
  };
  if (remembers_letters(shard.cluster(), group) && std::ranges::any_of(request.topics, is_its_topic)) {
    DeleteShareGroupOffsetsResponse refusal = refuse_to_forget(ErrorCode::kGroupSubscribedToTopic);
    refusal.error_message =
        "This group remembers which dead letters are done. Move its offsets to bring letters back.";
    return respond(refusal);
  }
  ask_coordinator(shard, group, FreeShareGroupAsk{group, false},
                  [&shard, request = std::move(request),
                   respond = std::move(respond)](group::ErrorAnswer answer) mutable {
                    shard.count_error(code_of(answer.error));
                    if (answer.error != group::Error::kNone)
                      return respond(refuse_to_forget(code_of(answer.error)));
                    forget_topics(shard, std::move(request), std::move(respond));
                  });
}

}  // namespace kontiki::broker
