// Requests that are the daily work of clients, and that change the cluster only in some of their forms. Each function
// tells whether the request has such a form, for the audit log.
#pragma once

#include "broker/api/request.h"
#include "kafka/api.h"

#include <boost/json/value.hpp>

namespace kontiki::broker {

// The request, or the part of it that asks for a change; null if there is none.
// With a transactional id it aborts an open transaction and fences its producer, as `kontiki transaction abort` does.
boost::json::value occasional_change(const RequestContext& context,
                                     const kafka::InitProducerIdRequest& request);
// From outside the group it moves the group's offsets.
boost::json::value occasional_change(const RequestContext& context,
                                     const kafka::OffsetCommitRequest& request);
// Without a member's id it removes a static member.
boost::json::value occasional_change(const RequestContext& context, const kafka::LeaveGroupRequest& request);
// It creates the topics that do not exist.
boost::json::value occasional_change(const RequestContext& context, const kafka::MetadataRequest& request);

}  // namespace kontiki::broker
