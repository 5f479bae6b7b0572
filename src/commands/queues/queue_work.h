// `kontiki queue work`: runs a command for each job of one or several queues.
#pragma once

#include "commands/terminal/shared.h"

namespace kontiki::commands {

void add_queue_work_command(Syntax queue);

}  // namespace kontiki::commands
