// `kontiki queue batch`: the batches of a queue, the counts of one, or the results of its members.
#pragma once

#include "commands/terminal/shared.h"

namespace kontiki::commands {

void add_queue_batch_command(Syntax queue);

}  // namespace kontiki::commands
