#include "broker/api/audit_changes.h"

#include "broker/api/audit_json.h"
#include "broker/shard/shard_context.h"
#include "kafka/messages/init_producer_id.h"
#include "kafka/messages/leave_group.h"
#include "kafka/messages/metadata.h"
#include "kafka/messages/offset_commit.h"
#include "metadata/cluster.h"

#include <algorithm>

namespace kontiki::broker {
namespace {

template <class Request>
boost::json::value change_if(bool changes, const RequestContext& context, const Request& request) {
  return changes ? AuditJson(context.header.api_key, context.version()).json_of(request) : nullptr;
}

}  // namespace

boost::json::value occasional_change(const RequestContext& context,
                                     const kafka::InitProducerIdRequest& request) {
  return change_if(request.transactional_id.has_value(), context, request);
}

boost::json::value occasional_change(const RequestContext& context,
                                     const kafka::OffsetCommitRequest& request) {
  return change_if(request.generation_id_or_member_epoch < 0, context, request);
}

boost::json::value occasional_change(const RequestContext& context, const kafka::LeaveGroupRequest& request) {
  return change_if(
      std::ranges::any_of(request.members, [](const auto& one) { return one.member_id.empty(); }), context,
      request);
}

boost::json::value occasional_change(const RequestContext& context, const kafka::MetadataRequest& request) {
  if (!request.topics || !request.allow_auto_topic_creation || !context.shard.options().auto_create_topics)
    return nullptr;
  kafka::MetadataRequest creating;
  for (const auto& topic : *request.topics)
    if (topic.name && topic.topic_id.is_zero() && context.shard.cluster().topic(*topic.name) == nullptr)
      creating.topics->push_back(topic);
  return change_if(!creating.topics->empty(), context, creating);
}

}  // namespace kontiki::broker
