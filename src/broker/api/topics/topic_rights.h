// The rights of a request's user on topics and groups that the request does not name.
#pragma once

#include "broker/admin/queue_plan.h"
#include "broker/api/permissions.h"

#include <string>

namespace kontiki::broker {

inline QueuePlanner::May topic_rights_of(const CallerRef& caller) {
  return [caller](metadata::AclOperation operation, metadata::AclResource resource,
                  const std::string& name) -> Result<void, std::string> {
    if (caller == nullptr ||
        (operation == metadata::AclOperation::kCreate && caller->may_cluster(operation)) ||
        caller->may(operation, resource, name))
      return {};
    return unexpected(caller->denial());
  };
}

}  // namespace kontiki::broker
