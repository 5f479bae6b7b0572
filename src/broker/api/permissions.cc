#include "broker/api/permissions.h"

#include "base/utf8.h"
#include "broker/shard/remote_host.h"
#include "broker/shard/shard_context.h"
#include "metadata/result_topics.h"
#include "metadata/security/acl_advice.h"
#include "metadata/security/acl_words.h"

#include <algorithm>
#include <utility>

namespace kontiki::broker {

using metadata::AclOperation;
using metadata::AclResource;

constexpr std::size_t kMissingRightsMax = 10;
constexpr std::size_t kMissingNameBytesMax = 1000;

CallerRef caller_of(const ShardContext& shard, const std::string& user,
                    const std::vector<std::string>& groups, std::string_view remote) {
  if (!shard.options().acls || user.empty() || shard.given_users().contains(user)) return nullptr;
  return std::make_shared<const Caller>(shard, metadata::AclClient(user, plain_host_of(remote), groups));
}

bool Caller::is_allowed(AclOperation operation, AclResource resource, std::string_view name) const {
  const metadata::Acls& acls = cluster().acls();
  return acls.allow(client_, operation, resource, name) ||
         (shard_.options().access.allows_without_rule && !acls.mention(resource, name)) ||
         (resource == AclResource::kTopic && is_allowed_by_queue(operation, name));
}

// Nobody has asked for the topic of automatic results, so it needs no ACL of its own. One that denies still wins.
// Deleting a queue removes its topic of results last.
bool Caller::is_allowed_by_queue(AclOperation operation, std::string_view topic) const {
  const std::string_view queue = metadata::queue_of_results(topic);
  if (queue.empty() || (operation != AclOperation::kDescribe && operation != AclOperation::kDelete))
    return false;
  const bool is_left_over =
      cluster().topic(queue) == nullptr && metadata::find_results_topic(cluster(), queue) != nullptr;
  return (is_left_over || metadata::is_for_auto_results(cluster(), topic)) &&
         is_allowed(operation, AclResource::kTopic, queue) &&
         !metadata::is_denied(cluster().acls(), client_, operation, AclResource::kTopic, topic);
}

bool Caller::may_look_up_in(std::string_view topic) const {
  if (is_allowed(AclOperation::kRead, AclResource::kTopic, topic)) return true;
  return metadata::is_for_auto_results(cluster(), topic) &&
         is_allowed(AclOperation::kRead, AclResource::kTopic, metadata::queue_of_results(topic)) &&
         !metadata::is_denied(cluster().acls(), client_, AclOperation::kRead, AclResource::kTopic, topic);
}

bool Caller::may(AclOperation operation, AclResource resource, std::string_view name) const {
  if (is_allowed(operation, resource, name)) return true;
  has_denied_ = true;
  denied_operation_ = operation;
  denied_resource_ = resource;
  denied_name_ = name.substr(0, kMissingNameBytesMax);
  if (!shard_.options().access.audit || missing_.size() >= kMissingRightsMax) return false;
  AuditEvent::Right right{metadata::acl_operation_name(std::to_underlying(operation)),
                          metadata::acl_resource_name(std::to_underlying(resource)),
                          short_text(name, kMissingNameBytesMax)};
  if (std::ranges::count(missing_, right) == 0) missing_.push_back(std::move(right));
  return false;
}

std::string Caller::denial(bool is_named) const {
  // A part of a request may have two bytes, so only the first parts get the long message.
  constexpr std::size_t kExplainedMax = 1000;
  if (++explained_ > kExplainedMax) return std::string(metadata::kLacksPermission);
  const bool shows_name = is_named || is_allowed(AclOperation::kDescribe, denied_resource_, denied_name_);
  return metadata::missing_permission(user(), denied_operation_, denied_resource_,
                                      shows_name ? denied_name_ : "");
}

bool Caller::may_cluster(AclOperation operation) const {
  return may(operation, AclResource::kCluster, metadata::kClusterName);
}

bool Caller::may_any(AclOperation operation, AclResource resource) const {
  // Only a rule about all names covers the empty one.
  return cluster().acls().allow_any(client_, operation, resource) || is_allowed(operation, resource, "");
}

std::int32_t Caller::allowed(std::int32_t operations, AclResource resource, std::string_view name) const {
  std::int32_t allowed = 0;
  for (std::int8_t number = 0; number < 31; ++number) {
    const std::int32_t bit = std::int32_t{1} << number;
    if ((operations & bit) != 0 && is_allowed(static_cast<AclOperation>(number), resource, name))
      allowed |= bit;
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
