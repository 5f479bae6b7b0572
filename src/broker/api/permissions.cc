#include "broker/api/permissions.h"

#include "broker/shard/remote_host.h"
#include "broker/shard/shard_context.h"

#include <utility>

namespace kontiki::broker {

using metadata::AclOperation;
using metadata::AclResource;

CallerRef caller_of(const ShardContext& shard, const std::string& user, std::string_view remote) {
  if (!shard.options().acls || user.empty() || shard.given_users().contains(user)) return nullptr;
  return std::make_shared<const Caller>(shard, user, plain_host_of(remote));
}

Caller::Caller(const ShardContext& shard, std::string user, std::string host)
    : shard_(shard), user_(std::move(user)), host_(std::move(host)) {}

bool Caller::may(AclOperation operation, AclResource resource, std::string_view name) const {
  return shard_.cluster().acls().allow(user_, host_, operation, resource, name);
}

bool Caller::may_cluster(AclOperation operation) const {
  return may(operation, AclResource::kCluster, metadata::kClusterName);
}

bool Caller::may_any(AclOperation operation, AclResource resource) const {
  return shard_.cluster().acls().allow_any(user_, host_, operation, resource);
}

std::int32_t Caller::allowed(std::int32_t operations, AclResource resource, std::string_view name) const {
  std::int32_t allowed = 0;
  for (std::int8_t number = 0; number < 31; ++number) {
    const std::int32_t bit = std::int32_t{1} << number;
    if ((operations & bit) != 0 && may(static_cast<AclOperation>(number), resource, name)) allowed |= bit;
  }
  return allowed;
}

const metadata::Cluster& Caller::cluster() const {
  return shard_.cluster();
}

bool Caller::would_create(const std::string& name) const {
  return shard_.options().auto_create_topics && cluster().topic(name) == nullptr;
}

}  // namespace kontiki::broker
