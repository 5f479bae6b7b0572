// Need: the permission that a request takes. Many of Kafka's answers have no room for a reason, so the client words a
// refusal itself. It follows src/broker/api/permits. A value; its names outlive it.
#pragma once

#include "kafka/api.h"
#include "kafka/error.h"
#include "metadata/security/acls.h"

#include <optional>
#include <string>
#include <string_view>

namespace kontiki::kafka_client {

using metadata::AclOperation;

// The error code says on which resource the permission is missing.
struct Need {
  explicit Need(AclOperation its_operation, std::string_view its_topic = {}, std::string_view its_group = {})
      : operation(its_operation), topic(its_topic), group(its_group) {}

  AclOperation operation;
  std::string_view topic;
  std::string_view group;  // or a transactional id

  // None for an error that is not about ACLs. `user` may be empty.
  std::optional<std::string> reason_for(kafka::ErrorCode error, std::string_view user) const;
};

// Of a request to a leader or a coordinator whose answer has no error_message.
AclOperation operation_needed_by(kafka::ApiKey key);

// `name`: the topic of the leader, or the key of the coordinator.
template <class Request>
Need need_of(kafka::ApiKey key, const Request& request, std::string_view name) {
  Need need(operation_needed_by(key), name, name);
  if constexpr (requires { need.group = request.group_id; }) need.group = request.group_id;
  if constexpr (requires { request.counts_keys; })
    if (request.counts_keys) need.operation = AclOperation::kRead;
  return need;
}

}  // namespace kontiki::kafka_client
