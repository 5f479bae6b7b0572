// The state of a partition as pages of facts, and the way back. See docs/design/backup.md.
#pragma once

#include "kafka/messages/job_facts.h"
#include "partition/partition.h"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::broker {

class PartitionHost;
class ShardContext;

// Adds the rows to an empty page, and lowers its end if it gets full. False for an unknown kind or impossible offsets. Pure.
// The rows of steps still need read_step_facts().
bool fill_facts(const partition::Partition& state, kafka::FactPage& page);
// The commands that give a partition of `queue` these facts. They hold only the differences, so a repeated page takes no
// disk. None if the page is not sound. Pure.
std::optional<std::vector<partition::Command>> commands_for_facts(const partition::Partition& state,
                                                                  const std::string& queue,
                                                                  const kafka::FactPage& page);
// Proposes them. `done` runs once.
void set_facts(ShardContext& shard, PartitionHost& host, const kafka::FactPage& page,
               std::int64_t deadline_us, std::move_only_function<void(kafka::ErrorCode)> done);

}  // namespace kontiki::broker
