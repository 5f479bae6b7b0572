// The steps of jobs as facts. The state has only their places, so both directions may have to read the log.
// Everything runs on the partition's shard. See docs/design/backup.md.
#pragma once

#include "kafka/messages/job_facts.h"
#include "partition/partition.h"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace kontiki::broker {

class ShardContext;

// A page of facts is full once its texts have so many bytes.
inline constexpr std::size_t kFactTextBytes = 256u << 10;

// It changes with the steps, the calls and the child jobs of the partition, and is 0 if it has none. Pure.
std::int64_t steps_version_of(const partition::Partition& state);

// A job that is finished here takes no steps, no calls and no row of a child. Pure.
bool is_open_for_facts(const partition::Partition& state, const std::string& queue, Offset job);

// Gives the page a row for each job with steps. A row has no text yet, and one number that changes with the job's steps. Pure.
void list_jobs_with_steps(const partition::Partition& state, kafka::FactPage& page);
// Reads the texts of such a page. The page may get shorter. `done` runs once, and the deadline is monotonic.
void read_step_facts(ShardContext& shard, LogId partition, kafka::FactPage page, std::int64_t deadline_us,
                     std::move_only_function<void(kafka::ErrorCode, kafka::FactPage)> done);

// Adds a command for each unfinished job that may lack a step of its row. It returns false if a row is not sound. Pure.
bool take_step_facts(const partition::Partition& state, const std::string& queue, const kafka::FactPage& page,
                     std::vector<partition::Command>& into);
// Takes the cursors and open calls out of such commands that the log has already. Those that it cannot read in time stay.
void drop_present_steps(ShardContext& shard, LogId partition, std::vector<partition::Command> commands,
                        std::int64_t deadline_us,
                        std::move_only_function<void(std::vector<partition::Command>)> done);

}  // namespace kontiki::broker
