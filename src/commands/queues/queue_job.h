// `kontiki queue job` and `kontiki queue stats`.
#pragma once

#include "commands/common/client_commands.h"

namespace kontiki::commands {

void add_queue_job_commands(Syntax queue);

}  // namespace kontiki::commands
