// `kontiki consume --group`: messages of a topic as a member of a consumer group. What was written to
// standard output is committed, once a second and at the end; so a message may be written twice after a
// crash, and none is left out.
#pragma once

#include "commands/messages/consume_options.h"
#include "commands/terminal/shared.h"

namespace kontiki::commands {

// `options.format` has been checked, and there is a group.
int run_consume_in_group(Io& io, const ConsumeOptions& options);

}  // namespace kontiki::commands
