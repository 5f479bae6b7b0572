// `kontiki produce`: one message for each line of the input, each acknowledged or counted as failed.
#pragma once

#include "client/commands/produce_options.h"
#include "client/terminal/shared.h"

namespace kontiki::client {

int run_produce(Io& io, const ProduceOptions& options);

}  // namespace kontiki::client
