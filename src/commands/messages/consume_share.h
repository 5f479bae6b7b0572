// `kontiki consume --share`: a worker of a share group. It writes each message, or runs a command for it.
#pragma once

#include "commands/messages/consume_options.h"
#include "commands/terminal/shared.h"

namespace kontiki::commands {

// `options.format` has been checked, and there is a share group.
int run_consume_shared(Io& io, const ConsumeOptions& options);

}  // namespace kontiki::commands
