// The Sender for a queue with batches. A follower must not be stored without the members before it. So this Sender has one
// record batch under way at a time, and sends nothing after a failure.
//
// It keeps records until they fill a record batch, or until flush(). An input that fits is stored whole or not at all. It
// is always idempotent, and waits for a majority.
#pragma once

#include "commands/sending/sender.h"

#include <memory>

namespace kontiki::commands {

// The queue exists, and has one partition.
Outcome<std::unique_ptr<Sender>> connect_gapless_sender(const SendOptions& options, std::FILE* err);

}  // namespace kontiki::commands
