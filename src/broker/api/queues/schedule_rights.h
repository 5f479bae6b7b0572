// A schedule may be changed by its creator, and by a user who may delete its queue. These checks run on the caller's shard.
#pragma once

#include "broker/api/request.h"
#include "metadata/schedules.h"

#include <string>

namespace kontiki::broker {

// Returns the name that this client's schedules store as their creator.
std::string user_of_schedules(const RequestContext& context);

// These two functions write nothing to the audit log. `known` is null for a new schedule.
bool may_change_all_schedules(const RequestContext& context, const std::string& queue);
bool may_change_schedule(const RequestContext& context, const std::string& queue,
                         const metadata::Schedule* known, bool is_deletion);

// Notes the missing right for the audit log, and returns the error message. Requires a refusal by may_change_schedule().
std::string denial_of_schedule(const RequestContext& context, const std::string& queue);

}  // namespace kontiki::broker
