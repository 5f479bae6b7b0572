// A broker answers a change of a topic when it knows of the change itself. The others learn of it a moment later, and a
// program's next request may go to any of them. Arguments outlive the Task.
#pragma once

#include "kafka_client/client.h"

#include <string>

namespace kontiki::kafka_client {

// Waits until the running brokers agree on whether the topic exists, and on its id and number of partitions. It never
// fails, since the change is made already. It leaves out a broker that is out of reach, and ends after a second.
Task<> await_agreement(Client& client, const std::string& topic);

}  // namespace kontiki::kafka_client
