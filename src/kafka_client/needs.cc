#include "kafka_client/needs.h"

#include "metadata/security/acl_advice.h"

namespace kontiki::kafka_client {

std::optional<std::string> Need::reason_for(kafka::ErrorCode error, std::string_view user) const {
  using metadata::AclResource;
  switch (error) {
    case kafka::ErrorCode::kTopicAuthorizationFailed:
      return metadata::missing_permission(user, operation, AclResource::kTopic, topic);
    case kafka::ErrorCode::kGroupAuthorizationFailed:
      return metadata::missing_permission(user, operation, AclResource::kGroup, group);
    case kafka::ErrorCode::kTransactionalIdAuthorizationFailed:
      return metadata::missing_permission(user, operation, AclResource::kTransactionalId, group);
    case kafka::ErrorCode::kClusterAuthorizationFailed:
      return metadata::missing_permission(user, operation, AclResource::kCluster, "");
    default:
      return std::nullopt;
  }
}

AclOperation operation_needed_by(kafka::ApiKey key) {
  switch (key) {
    case kafka::ApiKey::kDescribeJobs:
    case kafka::ApiKey::kListUnfinished:
      return AclOperation::kDescribe;
    case kafka::ApiKey::kInitProducerId:
    case kafka::ApiKey::kEndTxn:
      return AclOperation::kWrite;
    case kafka::ApiKey::kSetFacts:
    case kafka::ApiKey::kSkipOffsets:
      return AclOperation::kAlterConfigs;
    case kafka::ApiKey::kCopyJobs:
      return AclOperation::kAlter;
    default:
      return AclOperation::kRead;
  }
}

}  // namespace kontiki::kafka_client
