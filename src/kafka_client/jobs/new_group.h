// The settings that our own workers give to a share group that they create on an ordinary topic. Kafka's defaults skip the
// jobs that are already there, run those of aborted transactions, and drop a job after its last try. Arguments outlive the Tasks.
#pragma once

#include "kafka_client/client.h"
#include "kafka_client/settings.h"
#include "kafka_client/taking/receipt.h"
#include "metadata/settings/queue_rules.h"

#include <optional>
#include <string>

namespace kontiki::kafka_client {

struct NewGroup {
  std::string start = {};                     // its share.auto.offset.reset
  std::string dead_letter_topic = {};         // empty: none
  std::optional<Problem> start_refusal = {};  // the group does not start where it should
  bool is_complete = true;                    // false: the user may not read or change a setting
};

// Call it before the group's first take. Settings that the name already has stay, unless `start` is given. Without
// either, the group starts at "earliest". It returns once all brokers know the settings, and fails if it finds that
// the group would lack dead letters.
Task<NewGroup> set_up_group(Client& client, const QueueName& queue, std::optional<std::string> start);

// The same for a worker that is no member. It also creates the group, and does nothing to one that has begun to read. A
// group of a queue needs no settings.
Task<> prepare_group(Client& client, const QueueName& queue);
// Creates the group for workers that may not do so. It returns once the group has its place in each partition.
Task<NewGroup> declare_group(Client& client, const QueueName& queue);

// Gives a subscription the `wanted` settings, and dead letters. It fails at each refusal. It changes
// nothing that is right already, and returns once the group has its place in each partition. `start` is the
// share.auto.offset.reset of a new group.
Task<> declare_subscription(Client& client, const QueueName& name, const std::string& start,
                            SettingChanges wanted);

Task<std::string> start_of_group(Client& client, const std::string& group);
// None for an ordinary topic.
Task<std::optional<metadata::QueueRules>> rules_of_topic(Client& client, const std::string& topic);

// The topic that should get the dead letters of the group, if it does not exist. Else empty.
Task<std::string> missing_dead_letter_topic(Client& client, const QueueName& queue);

}  // namespace kontiki::kafka_client
