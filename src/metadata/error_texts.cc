// The words for each Error of the metadata.
#include "metadata/types.h"

namespace kontiki::metadata {

const char* to_string(Error error) {
  switch (error) {
    case Error::kNone:
      return "none";
    case Error::kClusterIdSet:
      return "the cluster has an id already";
    case Error::kNodeIdInUse:
      return "the node id belongs to another peer address";
    case Error::kPeerAddressInUse:
      return "another node has this peer address, seed slot or data folder";
    case Error::kInvalidNode:
      return "the node's registration is not valid";
    case Error::kUnknownNode:
      return "the node is not registered";
    case Error::kInvalidName:
      return "the topic name is not 1 to 249 of a-z, A-Z, 0-9, '.', '_' and '-'";
    case Error::kCollides:
      return "the topic name differs from an existing one only by '.' and '_'";
    case Error::kTopicExists:
      return "the topic exists already";
    case Error::kUnknownTopic:
      return "the topic does not exist";
    case Error::kInvalidPartitions:
      return "the number of partitions is not valid";
    case Error::kInvalidReplicationFactor:
      return "the replication factor is not between 1 and the number of nodes";
    case Error::kInvalidAssignment:
      return "the replicas are uneven, repeated or not registered";
    case Error::kInvalidConfig:
      return "a setting is unknown or not valid";
    case Error::kInvalidRequest:
      return "the request is not valid";
    case Error::kLimit:
      return "the cluster has as many nodes or partitions as it can hold";
    case Error::kNoReassignment:
      return "no such reassignment of the partition is under way";
    case Error::kUnknownUser:
      return "the user has no such credential";
    case Error::kInvalidCredential:
      return "the user's name or credential is not valid";
    case Error::kNodeInUse:
      return "partitions have replicas on the node";
    case Error::kInvalidAcl:
      return "the rule names no user, host or resource, or one that is too long";
    case Error::kScheduleExists:
      return "another schedule has this name";
    case Error::kUnknownSchedule:
      return "the schedule does not exist";
    case Error::kTooManySchedules:
      return "the cluster has as many schedules as it can hold";
    case Error::kFolderRetired:
      return "the data folder was removed or replaced";
    case Error::kUnknownMirror:
      return "the mirror does not exist";
    case Error::kMirrorExists:
      return "the mirror exists already";
    case Error::kIsCopy:
      return "a mirror's copy is not promoted yet";
    case Error::kPromoted:
      return "the mirror is promoted";
    case Error::kOtherSource:
      return "the cluster is not the mirror's source";
    case Error::kNotAsExpected:
      return "a setting does not have the expected value";
    case Error::kOvertaken:
      return "the partition or a broker has changed since the move was planned";
  }
  return "?";
}

}  // namespace kontiki::metadata
