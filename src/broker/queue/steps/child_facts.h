// The open calls of parents and the rows of children as facts. A row's text has no offset of its own partition, so a
// restore can move it. Pure. See docs/design/backup.md.
#pragma once

#include "kafka/messages/job_facts.h"
#include "partition/partition.h"

#include <string>
#include <vector>

namespace kontiki::broker {

// Both add the rows to an empty page, and lower its end if it gets full.
void list_call_facts(const partition::Partition& state, kafka::FactPage& page);
void list_child_facts(const partition::Partition& state, kafka::FactPage& page);

// Both add a command for each stretch of jobs that differ from the page. They return false if a row is not sound.
bool take_call_facts(const partition::Partition& state, const std::string& queue, const kafka::FactPage& page,
                     std::vector<partition::Command>& into);
bool take_child_facts(const partition::Partition& state, const std::string& queue,
                      const kafka::FactPage& page, std::vector<partition::Command>& into);

}  // namespace kontiki::broker
