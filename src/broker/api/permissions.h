// Permissions: changes the requests of users who may not do everything, before their handler sees them. A
// permit() takes out what the user may not do, or refuses the whole request, and the answer says so. So
// few handlers have to know the user. See docs/design/security.md.
#pragma once

#include "base/uuid.h"
#include "broker/shard/audit.h"
#include "kafka/api.h"
#include "metadata/security/acls.h"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace kontiki::broker {

class ShardContext;
}
namespace kontiki::metadata {
class Cluster;
}

namespace kontiki::broker {

// Who asks. Made when a connection has logged in, unless its user may do everything; used on the connection's
// shard.
class Caller {
 public:
  Caller(const ShardContext& shard, metadata::AclClient client) : shard_(shard), client_(std::move(client)) {}

  std::string user() const { return client_.principals.front().substr(metadata::kUserPrefix.size()); }
  bool may(metadata::AclOperation operation, metadata::AclResource resource, std::string_view name) const;
  // Whether it may read the topic, or the queue whose automatic results are there. A lack is not noted.
  bool may_look_up_in(std::string_view topic) const;
  bool may_cluster(metadata::AclOperation operation) const;
  bool may_any(metadata::AclOperation operation, metadata::AclResource resource) const;
  // Of `operations`, as bits by Kafka's numbers, those that it may do.
  std::int32_t allowed(std::int32_t operations, metadata::AclResource resource, std::string_view name) const;
  const metadata::Cluster& cluster() const;
  // Whether asking for a topic of this name would make it.
  bool would_create(const std::string& name) const;
  // The error message for the permission that may() has refused last. Without `is_named` the request has only the id of the
  // resource, and the name shows only to a user who may describe it.
  std::string denial(bool is_named = true) const;
  // For the audit log: the first rights that may() has refused since the last call.
  std::vector<AuditEvent::Right> take_missing() const { return std::exchange(missing_, {}); }
  // For a permit() that leaves this right to the handler. Only take_denial() learns of a lack.
  void foresee(metadata::AclOperation operation, metadata::AclResource resource,
               std::string_view name) const {
    has_denied_ |= !is_allowed(operation, resource, name);
  }
  // Whether a right was missing since the last call.
  bool take_denial() const {
    explained_ = 0;
    return std::exchange(has_denied_, false);
  }

 private:
  bool is_allowed(metadata::AclOperation operation, metadata::AclResource resource,
                  std::string_view name) const;
  bool is_allowed_by_queue(metadata::AclOperation operation, std::string_view topic) const;

  const ShardContext& shard_;
  const metadata::AclClient client_;
  mutable std::vector<AuditEvent::Right> missing_;  // bounded by kMissingRightsMax
  mutable bool has_denied_ = false;
  mutable metadata::AclOperation denied_operation_ = metadata::AclOperation::kAll;
  mutable metadata::AclResource denied_resource_ = metadata::AclResource::kCluster;
  mutable std::string denied_name_;
  mutable std::size_t explained_ = 0;  // calls of denial() since take_denial()
};
using CallerRef = std::shared_ptr<const Caller>;  // null: who may do everything
// `user` is empty if the client needs no login; `remote` is its "host:port".
CallerRef caller_of(const ShardContext& shard, const std::string& user,
                    const std::vector<std::string>& groups, std::string_view remote);

template <class Response>
struct Permit {
  std::optional<Response> refusal = {};       // the whole answer: nothing else happens
  std::function<void(Response&)> amend = {};  // if set: of the handler's answer, before it leaves
  // If set: where there is no answer the connection ends instead, for this reason.
  std::string_view end = {};
};

// One for each API; it may change the request.
#define KONTIKI_KAFKA_API(number, name, ...) \
  Permit<kafka::name##Response> permit(const CallerRef& caller, kafka::name##Request& request);
KONTIKI_KAFKA_APIS(KONTIKI_KAFKA_API)
#undef KONTIKI_KAFKA_API

}  // namespace kontiki::broker
