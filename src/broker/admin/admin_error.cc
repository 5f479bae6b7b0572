#include "broker/admin/admin_error.h"

#include "base/limits.h"
#include "metadata/security/users.h"

#include <fmt/format.h>

namespace kontiki::broker {
namespace {

std::string text_of_limit(ClusterLimit limit) {
  switch (limit) {
    case ClusterLimit::kTopics:
      return fmt::format(
          "A cluster holds at most {} partitions, and {} pairs of a share group and its topic. Delete topics, "
          "queues or groups that are no longer used.",
          limits::kPartitionsMax, limits::kGroupSubscriptionsMax);
    case ClusterLimit::kDeletedTopics:
      return fmt::format(
          "{} deleted topics still have objects in the bucket. Try again when those are gone; `kontiki cluster "
          "health` shows whether the bucket answers.",
          metadata::Tiering::kTombstonesMax);
    case ClusterLimit::kMovingReplicas:
      return "The partition has too many replicas of unfinished moves. Wait for its move to end.";
    case ClusterLimit::kGroupSettings:
      return fmt::format(
          "A cluster holds at most {} subscriptions and other groups with settings of their own. Delete those that "
          "are no longer used.",
          limits::kGroupsWithConfigsMax);
    case ClusterLimit::kUsers:
      return fmt::format("A cluster holds at most {} users. Delete some.", limits::kUsersMax);
    case ClusterLimit::kAccessKeys:
      return fmt::format("A cluster holds at most {} access keys. Delete some.", metadata::kAccessKeysMax);
    case ClusterLimit::kAcls:
      return fmt::format("A cluster holds at most {} ACLs. Remove some, and use prefixes.", limits::kAclsMax);
    case ClusterLimit::kQuotas:
      return fmt::format("A cluster holds {} quotas at most. Use a default for the others.",
                         metadata::kQuotasMax);
    case ClusterLimit::kMirrors:
      return fmt::format("A cluster may have {} mirrors. Delete one that is promoted.",
                         metadata::kMirrorsMax);
  }
  return {};
}

}  // namespace

AdminError explain(metadata::Error error, ClusterLimit limit) {
  using enum kafka::ErrorCode;
  switch (error) {
    case metadata::Error::kNone:
      return {};
    case metadata::Error::kClusterIdSet:
      return {kInvalidRequest, "The cluster has an id already."};
    case metadata::Error::kNodeIdInUse:
      return {kDuplicateBrokerRegistration, "Another broker has this id."};
    case metadata::Error::kPeerAddressInUse:
      return {kDuplicateBrokerRegistration, "Another broker has this address or data folder."};
    case metadata::Error::kInvalidNode:
      return {kInvalidRegistration, "The broker's id or address is not valid."};
    case metadata::Error::kUnknownNode:
      return {kBrokerIdNotRegistered, "There is no such broker."};
    case metadata::Error::kInvalidName:
      return {kInvalidTopicException,
              "A topic name is 1 to 249 of a-z, A-Z, 0-9, '.', '_' and '-', and neither \".\" nor \"..\"."};
    case metadata::Error::kCollides:
      return {kInvalidTopicException, "Another topic differs from this one only by '.' and '_'."};
    case metadata::Error::kTopicExists:
      return {kTopicAlreadyExists, "There is a topic with this name already."};
    case metadata::Error::kUnknownTopic:
      return {kUnknownTopicOrPartition, "There is no such topic."};
    case metadata::Error::kInvalidPartitions:
      return {kInvalidPartitions, "The number of partitions is not possible for this topic."};
    case metadata::Error::kInvalidReplicationFactor:
      return {kInvalidReplicationFactor, "There are fewer brokers than replicas."};
    case metadata::Error::kInvalidAssignment:
      return {kInvalidReplicaAssignment,
              "Each partition needs the same number of replicas, on different brokers that exist."};
    case metadata::Error::kInvalidConfig:
      return {
          kInvalidConfig,
          "There are too many settings, one is too long, or they conflict with a change of another topic at the same moment."};
    case metadata::Error::kInvalidRequest:
      return {kInvalidRequest, "The request is not valid."};
    case metadata::Error::kLimit:
      return {kPolicyViolation, text_of_limit(limit)};
    case metadata::Error::kNoReassignment:
      return {kNoReassignmentInProgress, "The replicas of the partition are not being changed."};
    case metadata::Error::kUnknownUser:
      return {kResourceNotFound, "The user has no credentials of this mechanism."};
    case metadata::Error::kInvalidCredential:
      return {kUnacceptableCredential, "The user's name, or the salt, is empty or too long."};
    case metadata::Error::kInvalidAcl:
      return {kInvalidRequest, "A rule needs a user, a host and a resource, none of them too long."};
    case metadata::Error::kUnknownMirror:
      return {kResourceNotFound, "There is no such mirror. `kontiki mirror list` shows all."};
    case metadata::Error::kMirrorExists:
      return {kTopicAlreadyExists, "There is a mirror with this name already."};
    case metadata::Error::kIsCopy:
      return {kPolicyViolation,
              "The topic is a mirror's copy, and follows its source until `kontiki mirror promote`."};
    case metadata::Error::kPromoted:
      return {kPolicyViolation, "The mirror is promoted, and copies nothing more."};
    case metadata::Error::kOtherSource:
      return {kInconsistentClusterId,
              "The source is this cluster itself, or another one than the mirror began with."};
    case metadata::Error::kNotAsExpected:
      return {kInvalidUpdateVersion,
              "Another request has changed the setting meanwhile. Read it, and try again."};
    case metadata::Error::kOvertaken:
      return {kReassignmentInProgress, "The partition or a broker has changed since the move was planned."};
    case metadata::Error::kScheduleExists:
      return {
          kDuplicateResource,
          "name: a schedule with another queue, other times or another value has this name; delete it first, "
          "or replace it by --replace or PUT"};
    case metadata::Error::kUnknownSchedule:
      return {kResourceNotFound, "there is no such schedule; see `kontiki schedule list`"};
    case metadata::Error::kTooManySchedules:
      return {kPolicyViolation,
              fmt::format("a cluster holds at most {} schedules, with {} MiB of text; delete some",
                          metadata::kSchedulesMax, metadata::kSchedulesBytesMax >> 20)};
    case metadata::Error::kFolderRetired:
      return {kInvalidRequest, "The broker's data folder was removed or replaced."};
    case metadata::Error::kNodeInUse:
      return {kInvalidRequest, "Partitions have replicas on the broker: move them to others first."};
  }
  return {kUnknownServerError, "The metadata gave an unknown answer."};
}

AdminError internal_topic(std::string_view name) {
  return {kafka::ErrorCode::kInvalidTopicException,
          fmt::format("The topic {} is internal. Clients may only describe it and move its replicas.", name)};
}

AdminError explain(SubmitError error) {
  using enum kafka::ErrorCode;
  switch (error) {
    case SubmitError::kTimedOut:
      return {kRequestTimedOut,
              "No majority of the metadata's brokers confirmed the change in time; it may still be made."};
    case SubmitError::kStopping:
      return {kBrokerNotAvailable, "This broker is stopping."};
    case SubmitError::kBusy:
      return {kThrottlingQuotaExceeded, "Too many changes are under way; try again."};
  }
  return {kUnknownServerError, "The change failed."};
}

AdminError explain(const SubmitResult& result, ClusterLimit limit) {
  return result ? explain(result->error, limit) : explain(result.error());
}

}  // namespace kontiki::broker
