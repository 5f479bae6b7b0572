// Tells a topic that a restore is loading from one that is no queue. Arguments outlive the Task.
#pragma once

#include "kafka_client/client.h"

#include <string>

namespace kontiki::kafka_client {

// It fails with `code` if a restore has not finished the topic. It succeeds if the settings cannot be read.
Task<> refuse_unfinished_restore(Client& client, const std::string& topic, Code code);

}  // namespace kontiki::kafka_client
