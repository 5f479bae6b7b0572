// `kontiki queue work`: runs a command for each job of one or several queues.
#pragma once

#include "client/terminal/shared.h"

namespace kontiki::client {

void add_queue_work_command(Syntax queue);

}  // namespace kontiki::client
