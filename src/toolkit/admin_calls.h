// The administrative requests that both the commands and a restore send. They block the calling thread.
#pragma once

#include "toolkit/session.h"

#include <string>
#include <utility>
#include <vector>

namespace kontiki::toolkit {

// kRefused, with the remedy, unless the cluster serves share groups.
Outcome<void> require_share_groups(Session& session);

using NamedValues = std::vector<std::pair<std::string, std::string>>;

struct TopicToCreate {
  std::string name;
  std::int32_t partitions = -1;          // -1: as many as the brokers' default says
  std::int32_t replication_factor = -1;  // same
  NamedValues configs;
};
Outcome<void> create_topic(Session& session, const TopicToCreate& topic);

}  // namespace kontiki::toolkit
