// `kontiki produce`: one message for each line of the input, each acknowledged or counted as failed.
#pragma once

#include "commands/messages/produce_options.h"
#include "commands/terminal/shared.h"

namespace kontiki::commands {

int run_produce(Io& io, const ProduceOptions& options);

}  // namespace kontiki::commands
