// A write to a missing topic creates it. If its name is a slip for that of a queue, no worker would get the jobs.
// So the commands and the HTTP API ask here first. Arguments outlive the Task.
#pragma once

#include "kafka_client/client.h"

#include <string>
#include <string_view>

namespace kontiki::kafka_client {

// Names that differ only in their numbers, such as jobs-1 and jobs-2, are no slips.
bool is_slip_for(std::string_view typed, std::string_view name);

// No topic has the name `missing`. It refuses with Code::kNoTopic if that is a slip for a queue that the user may describe.
Task<> refuse_misspelled_queue(Client& client, const std::string& missing);

}  // namespace kontiki::kafka_client
