// The worker of `kontiki queue work` and `kontiki consume --share`. It runs a command for each job, or writes the jobs to
// standard output. It blocks the command's thread.
#pragma once

#include "commands/terminal/shared.h"
#include "commands/workers/work_options.h"
#include "kafka_client/taking/jobs.h"

#include <vector>

namespace kontiki::commands {

// Adds --jobs, --job-timeout, --missing-command-wait and --lock, which need the flag `exec`.
void add_job_flags(Syntax command, cli::Flag exec, WorkOptions& options);

// The groups are prepared, and `options.format` has been checked.
Outcome<void> work_on_queues(Io& io, Session& session, std::vector<kafka_client::Wanted::Queue> queues,
                             const WorkOptions& options);

}  // namespace kontiki::commands
