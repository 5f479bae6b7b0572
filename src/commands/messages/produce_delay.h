// `kontiki produce --delay`: the flag, and the check that the topic obeys it.
#pragma once

#include "cli/syntax.h"
#include "commands/messages/produce_options.h"
#include "commands/terminal/shared.h"

namespace kontiki::commands {

void add_delay_flag(const cli::Syntax& command, ProduceOptions& options);
// Fails if the topic would deliver the messages at once. It warns if the user may not see that.
Outcome<void> check_topic_delays(Io& io, const ProduceOptions& options);

}  // namespace kontiki::commands
