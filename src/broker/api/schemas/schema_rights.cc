#include "broker/api/schemas/schema_rights.h"

#include "metadata/security/acl_advice.h"

#include <algorithm>
#include <vector>

namespace kontiki::broker {

bool SchemaRights::sees_subject(std::string_view subject) const {
  if (caller_ == nullptr) return true;
  const auto may = [&](metadata::AclOperation operation) {
    return subject.empty()
               ? caller_->may_cluster(operation)
               : caller_->may(operation, metadata::AclResource::kTopic, topic_of_subject(subject));
  };
  return may(metadata::AclOperation::kDescribe) ||
         (subject.empty() && may(metadata::AclOperation::kDescribeConfigs));
}

std::string SchemaRights::denial(std::string_view subject) const {
  return metadata::missing_permission(caller_->user(), metadata::AclOperation::kDescribe,
                                      metadata::AclResource::kTopic, topic_of_subject(subject));
}

bool SchemaRights::sees_version(const metadata::Registry::Place& place) {
  return sees_subject(place.first) ||
         std::ranges::any_of(registry_.referrers_of(place),
                             [this](std::int32_t id) { return sees_schema(id); });
}

bool SchemaRights::sees_schema(std::int32_t id) {
  std::set<std::int32_t> met{id};
  for (std::vector<std::int32_t> open{id}; !open.empty();) {
    const std::int32_t next = open.back();
    open.pop_back();
    if (hidden_.contains(next)) continue;
    for (const metadata::Registry::Place& place : registry_.places_of(next)) {
      if (sees_subject(place.first)) return true;
      for (const std::int32_t referrer : registry_.referrers_of(place))
        if (met.insert(referrer).second) open.push_back(referrer);
    }
  }
  hidden_.merge(met);
  return false;
}

}  // namespace kontiki::broker
