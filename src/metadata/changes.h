// What an applied entry changed, and its answer. The broker follows the changes: it creates, removes and configures
// replicas. Values.
#pragma once

#include "metadata/command.h"
#include "metadata/types.h"

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

namespace kontiki::metadata {

struct ClusterIdChanged {
  Uuid id;
  friend bool operator==(const ClusterIdChanged&, const ClusterIdChanged&) = default;
};
struct NodeChanged {  // new, with another address, or gone
  NodeId node;
  friend bool operator==(const NodeChanged&, const NodeChanged&) = default;
};
struct TopicCreated {
  TopicId id;
  friend bool operator==(const TopicCreated&, const TopicCreated&) = default;
};
struct TopicDeleted {
  Topic topic;  // as it was
  friend bool operator==(const TopicDeleted&, const TopicDeleted&) = default;
};
struct PartitionsAdded {
  TopicId id;
  std::int32_t first = 0;  // the new ones are [first, size of the topic)
  friend bool operator==(const PartitionsAdded&, const PartitionsAdded&) = default;
};
struct ConfigChanged {
  TopicId id;
  friend bool operator==(const ConfigChanged&, const ConfigChanged&) = default;
};
struct ReplicasChanged {  // of one partition, or their reassignment
  TopicId id;
  std::int32_t partition = 0;
  friend bool operator==(const ReplicasChanged&, const ReplicasChanged&) = default;
};
struct BrokerConfigChanged {
  friend bool operator==(const BrokerConfigChanged&, const BrokerConfigChanged&) = default;
};
struct TopicHeld {
  TopicId id;
  std::string group;
  friend bool operator==(const TopicHeld&, const TopicHeld&) = default;
};
struct ScheduleChanged {  // created, deleted, paused or resumed
  LogId partition;
  Index id;
  friend bool operator==(const ScheduleChanged&, const ScheduleChanged&) = default;
};
struct AccessChanged {  // the access rules, or a user was deleted
  friend bool operator==(const AccessChanged&, const AccessChanged&) = default;
};
using Change =
    std::variant<ClusterIdChanged, NodeChanged, TopicCreated, TopicDeleted, PartitionsAdded, ConfigChanged,
                 ReplicasChanged, BrokerConfigChanged, TopicHeld, AccessChanged, ScheduleChanged>;

// The answer to a command; remembered for its token.
struct Outcome {
  Error error = Error::kNone;
  TopicId topic_id;              // CreateTopic, when it succeeded
  ProducerIdBlock producer_ids;  // AllocateProducerIds
  friend bool operator==(const Outcome&, const Outcome&) = default;
};

struct ApplyResult {
  Uuid token;  // zero for entries that are no command
  Outcome outcome;
  bool repeated = false;        // the token was seen before: the old outcome, nothing changed
  std::vector<Change> changes;  // empty when refused or repeated
};

}  // namespace kontiki::metadata
