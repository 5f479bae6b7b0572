#include "broker/api/queues/schedule_rights.h"

#include "broker/api/permissions.h"
#include "broker/shard/shard_context.h"
#include "metadata/levels.h"

#include <utility>

namespace kontiki::broker {
namespace {

bool has_right_on_queue(const CallerRef& caller, metadata::AclOperation operation, const std::string& queue) {
  return caller == nullptr ||
         caller->allowed(1 << std::to_underlying(operation), metadata::AclResource::kTopic, queue) != 0;
}

}  // namespace

std::string user_of_schedules(const RequestContext& context) {
  return context.caller == nullptr ? context.user : context.caller->user();
}

bool may_change_all_schedules(const RequestContext& context, const std::string& queue) {
  return context.shard.cluster().level() < metadata::kLevelOfScheduleDetails ||
         has_right_on_queue(context.caller, metadata::AclOperation::kDelete, queue);
}

bool may_change_schedule(const RequestContext& context, const std::string& queue,
                         const metadata::Schedule* known, bool is_deletion) {
  using enum metadata::AclOperation;
  if (is_deletion && has_right_on_queue(context.caller, kDelete, queue)) return true;
  if (!has_right_on_queue(context.caller, kWrite, queue)) return false;
  if (known == nullptr || may_change_all_schedules(context, queue)) return true;
  // Workers go on managing the schedules that they have declared before brokers noted creators.
  return known->creator.empty() ? has_right_on_queue(context.caller, kRead, queue)
                                : known->creator == user_of_schedules(context);
}

std::string denial_of_schedule(const RequestContext& context, const std::string& queue) {
  using enum metadata::AclOperation;
  const Caller& caller = *context.caller;
  const bool is_of_another = caller.may(kWrite, metadata::AclResource::kTopic, queue) &&
                             !caller.may(kDelete, metadata::AclResource::kTopic, queue);
  return (is_of_another ? "This user has not created the schedule. " : "") + caller.denial();
}

}  // namespace kontiki::broker
