// `kontiki consume`: messages of a topic by partition and offset. With a consumer group: consume_group.h.
#pragma once

#include "commands/messages/consume_options.h"
#include "commands/terminal/shared.h"

#include <string_view>

namespace kontiki::commands {

// "beginning", "end", an offset, "-N" for the last N messages, or a time as parse_time() takes it.
// The message of a failure is the end of a sentence that begins with the flag.
Outcome<StartAt> parse_start(std::string_view text);

int run_consume(Io& io, const ConsumeOptions& options);

}  // namespace kontiki::commands
