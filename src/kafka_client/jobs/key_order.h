// Guards the order of a queue's unfinished jobs against changes of its partitioner, for the commands and the HTTP API
// alike. Arguments outlive the Task.
#pragma once

#include "kafka_client/settings.h"

#include <string>

namespace kontiki::kafka_client {

// Call it before the change. It refuses with Code::kConflict if the queue would take a partitioner that does not fit
// its unfinished jobs. The value is a warning if the order may break, and otherwise empty.
Task<std::string> guard_key_order(Client& client, const std::string& topic, const SettingChanges& changes);

}  // namespace kontiki::kafka_client
