// Finds subscriptions and counts their events, for the commands and the HTTP API alike. Arguments outlive the Tasks.
#pragma once

#include "kafka_client/groups.h"
#include "kafka_client/jobs/queues.h"
#include "records/json_fields.h"

#include <optional>
#include <span>
#include <string>
#include <vector>

namespace kontiki::kafka_client {

struct Subscription {
  std::string topic = {};
  // None: a leader does not answer. Then it is also unknown whether a group that nobody has listed exists.
  std::optional<JobCounts> counts = {};
};

// Asks once. The result is none if the share group is no subscription, or if the user may not describe its topic.
Task<std::optional<Subscription>> find_subscription(Client& client, const std::string& group);
// The result has an entry for each group.
Task<std::vector<std::optional<Subscription>>> find_subscriptions(Client& client,
                                                                  std::span<const Group> groups);
// It has the names of a queue's figures. All that is unknown is null.
records::json::object subscription_json(const Subscription& subscription);

// These two see only the groups that the user may describe.
Task<std::vector<std::string>> share_groups_of(Client& client, const std::string& topic);
Task<std::vector<std::string>> letter_topics_of_subscriptions(Client& client, const std::string& topic);

// The next two give sentences like those of warnings.h.
Task<std::string> subscription_deletion_warning(Client& client, const std::string& group);
// Letters of this dead-letter topic go back to their origin, where consumer groups read them again.
Task<std::string> redrive_warning(Client& client, const std::string& letter_topic);

}  // namespace kontiki::kafka_client
