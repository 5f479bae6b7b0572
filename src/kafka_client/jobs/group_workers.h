// The workers of a plain share group. They take over HTTP, and are no members. Arguments outlive the Tasks.
#pragma once

#include "kafka_client/groups.h"
#include "kafka_client/jobs/share_records.h"
#include "records/json_fields.h"

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <vector>

namespace kontiki::kafka_client {

// Each worker has the number of its locked messages.
using Workers = std::map<std::string, std::int64_t>;

Workers workers_in(const ShareRecords& records);
// Asks once, in the partitions of each group's offsets. The result has an entry for each group. An entry is empty if the
// group has members. In a list of several, so is that of a group with its topic's name, which spares all queues a request.
Task<std::vector<Workers>> find_workers(Client& client, std::span<const Group> groups);
records::json::array workers_json(const Workers& workers);

}  // namespace kontiki::kafka_client
