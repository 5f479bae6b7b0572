// The members and followers of a queue as pages of facts, and the way back. Pure. See docs/design/jobs.md.
#pragma once

#include "kafka/messages/job_facts.h"
#include "partition/partition.h"

#include <string>
#include <vector>

namespace kontiki::broker {

// The page has the kind kMemberFacts or kFollowerFacts. These two work as fill_facts() and commands_for_facts() do.
void list_batch_facts(const partition::Partition& state, kafka::FactPage& page);
// Returns false if a row is not sound.
bool take_batch_facts(const partition::Partition& state, const std::string& queue,
                      const kafka::FactPage& page, std::vector<partition::Command>& commands);

}  // namespace kontiki::broker
