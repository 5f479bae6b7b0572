// The rights of a request's user on topics that the request does not name.
#pragma once

#include "broker/admin/queue_plan.h"
#include "broker/api/permissions.h"

#include <string>

namespace kontiki::broker {

inline QueuePlanner::May topic_rights_of(const CallerRef& caller) {
  return [caller](metadata::AclOperation operation, const std::string& topic) {
    return caller == nullptr || caller->may(operation, metadata::AclResource::kTopic, topic) ||
           (operation == metadata::AclOperation::kCreate && caller->may_cluster(operation));
  };
}

}  // namespace kontiki::broker
