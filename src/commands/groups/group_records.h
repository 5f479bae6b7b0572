// The part of `kontiki group describe` that shows the unfinished messages of a share group.
#pragma once

#include "commands/terminal/shared.h"
#include "kafka_client/jobs/share_records.h"

#include <cstdio>

namespace kontiki::commands {

void print_share_records(std::FILE* out, const kafka_client::ShareRecords& records);
// Adds the counts and ranges to the JSON of a partition.
void add_share_records(json::object& partition, const kafka_client::ShareRecords::mapped_type& records);

}  // namespace kontiki::commands
