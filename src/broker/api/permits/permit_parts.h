// The building blocks of the rules in permissions.h. For permit_*.cc only.
#pragma once

#include "broker/api/hidden_topics.h"
#include "broker/api/permissions.h"
#include "kafka/error.h"

#include <algorithm>
#include <functional>
#include <iterator>
#include <limits>
#include <string>
#include <utility>
#include <vector>

namespace kontiki::broker {

using kafka::ErrorCode;
using metadata::AclOperation;
using metadata::AclResource;

// Takes the elements that `may` does not hold for out of a request's list. Their part of the answer, which
// `refuse` makes of each, is put into the list `in` of the response; if nothing else was asked, that is all
// of it.
template <class Response, class Answered, class Asked, class May, class Refuse>
Permit<Response> take_out(std::vector<Asked>& asked, std::vector<Answered> Response::* in, May may,
                          Refuse refuse) {
  std::vector<Answered> refused;
  std::erase_if(asked, [&](const Asked& one) {
    if (may(one)) return false;
    refused.push_back(refuse(one));
    return true;
  });
  Permit<Response> permit;
  if (refused.empty()) return permit;
  if (asked.empty()) {
    permit.refusal.emplace().*in = std::move(refused);
    return permit;
  }
  permit.amend = [in, refused = std::move(refused)](Response& response) {
    std::ranges::copy(refused, std::back_inserter(response.*in));
  };
  return permit;
}

// Adds a change of the handler's answer, which runs before the permit's own.
template <class Response, class Change>
Permit<Response> amended(Permit<Response> permit, Change change) {
  if (permit.refusal) return permit;
  permit.amend = [change = std::move(change), more = std::move(permit.amend)](Response& response) {
    change(response);
    if (more) more(response);
  };
  return permit;
}

// Takes the topics that the user may not describe out of a list of an answer. Returns whether there were any.
template <class Topic, class Name = std::identity>
bool drop_hidden(const Caller& caller, std::vector<Topic>& topics, Name name = {}) {
  return std::erase_if(topics,
                       [&](const Topic& one) { return hides_topic(caller, std::invoke(name, one)); }) > 0;
}

// A topic that the request may name by its id. An unknown id needs no right: the handler refuses it.
inline bool may_or_is_unknown(const Caller& caller, AclOperation operation, const std::string& name,
                              const Uuid& id) {
  return (name.empty() && !id.is_zero()) || caller.may(operation, AclResource::kTopic, name);
}

// For lists of topics with a `name`. `caller` outlives it.
inline auto may_topic(const CallerRef& caller, AclOperation operation) {
  return [&caller, operation](const auto& topic) {
    return caller->may(operation, AclResource::kTopic, topic.name);
  };
}

template <class Response>
Permit<Response> refuse_all(ErrorCode error) {
  Permit<Response> permit;
  permit.refusal.emplace().error_code = error;
  return permit;
}

// The whole request needs one permission.
template <class Response>
Permit<Response> need_cluster(const CallerRef& caller, AclOperation operation) {
  if (caller->may_cluster(operation)) return {};
  return refuse_all<Response>(ErrorCode::kClusterAuthorizationFailed);
}
template <class Response>
Permit<Response> need_group(const CallerRef& caller, AclOperation operation, const std::string& group) {
  if (caller->may(operation, AclResource::kGroup, group)) return {};
  return refuse_all<Response>(ErrorCode::kGroupAuthorizationFailed);
}
template <class Response>
Permit<Response> need_transactional_id(const CallerRef& caller, const std::string& id) {
  if (caller->may(AclOperation::kWrite, AclResource::kTransactionalId, id)) return {};
  return refuse_all<Response>(ErrorCode::kTransactionalIdAuthorizationFailed);
}

// DescribeGroups and its likes: `groups` are the names that were asked for.
template <class Response>
Permit<Response> permit_to_describe(const CallerRef& caller, std::vector<std::string>& groups,
                                    bool wants_operations) {
  auto permit = take_out(
      groups, &Response::groups,
      [&](const std::string& group) {
        return caller->may(AclOperation::kDescribe, AclResource::kGroup, group);
      },
      [&](const std::string& group) {
        typename Response::Group refused;
        refused.group_id = group;
        refused.error_code = ErrorCode::kGroupAuthorizationFailed;
        refused.error_message = caller->denial();
        return refused;
      });
  if (permit.refusal || !wants_operations) return permit;
  permit.amend = [caller, more = std::move(permit.amend)](Response& response) {
    for (auto& group : response.groups)
      if (group.authorized_operations != std::numeric_limits<std::int32_t>::min())
        group.authorized_operations =
            caller->allowed(group.authorized_operations, AclResource::kGroup, group.group_id);
    if (more) more(response);
  };
  return permit;
}

}  // namespace kontiki::broker
