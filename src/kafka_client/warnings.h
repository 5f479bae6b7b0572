// What a change does beyond its name, because its topic or group is a part of a queue or has dead letters. The commands
// print the sentences before they ask, and the HTTP API answers with them. A warning never stops a change: it is empty
// if there is nothing to say, or if the user may not read the facts. Arguments outlive the Tasks.
#pragma once

#include "kafka_client/jobs/queues.h"
#include "kafka_client/sentences.h"

#include <cstdint>
#include <string>
#include <vector>

namespace kontiki::kafka_client {

// Before the topics are deleted: groups read them, other than the group of a queue or of its redrives.
Task<std::string> readers_warning(Client& client, const std::vector<std::string>& topics);
// Before the topic is deleted: its schedules go too, or a mirror copies it again.
Task<std::string> topic_deletion_warning(Client& client, const std::string& topic);

enum class GroupChange : std::uint8_t { kDelete, kMove };
Task<std::string> group_warning(Client& client, const std::string& group, GroupChange change);

// Before the settings of a topic change: it is a FIFO queue of SQS, and the change ends its order.
Task<std::string> fifo_warning(Client& client, const std::string& topic, const SettingChanges& changes);

// Before the settings of a topic change: it gets a delivery.topic, which also gets the messages that it already has.
Task<std::string> delivery_warning(Client& client, const std::string& topic, const SettingChanges& changes);

// Before the queue is created: its dead-letter topic has open letters already.
Task<std::string> new_queue_warning(Client& client, const NewQueue& wanted);

// It is true if lists of topics may lack some, because this user may not describe them.
Task<bool> may_hide_topics(Client& client);

}  // namespace kontiki::kafka_client
