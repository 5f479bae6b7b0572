// The Sender on our own client. The command's thread packs records into a BatchBuffer, and a second thread runs the
// BatchStream that sends them. So batches leave while the command waits for its input.
#pragma once

#include "commands/sending/sender.h"

#include <memory>

namespace kontiki::commands {

Outcome<std::unique_ptr<Sender>> connect_own_sender(const SendOptions& options, std::FILE* err);

}  // namespace kontiki::commands
