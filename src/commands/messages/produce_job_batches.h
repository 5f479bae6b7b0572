// The flags of `kontiki produce` for batches, and its checks of members and followers.
#pragma once

#include "commands/messages/produce_effects.h"
#include "commands/messages/produce_options.h"
#include "commands/terminal/shared.h"

#include <optional>
#include <string>

namespace kontiki::commands {

void add_batch_flags(const cli::Syntax& command, ProduceOptions& options);

// Returns true if the input may have members or followers, and the topic is a queue that takes them. It fails if the
// flags are wrong, or if the topic is no queue.
Outcome<bool> goes_to_batches(Io& io, const ProduceOptions& options, IdleInputs& inputs);

// These two return a sentence about a wrong line. The first takes the record without the headers of the flags.
std::optional<std::string> conflict_with_batch_flags(const RecordView& line, const ProduceOptions& options);
std::optional<std::string> mistake_in_batch_fields(const RecordView& record);
std::string lacks_batches_text(const std::string& topic);

}  // namespace kontiki::commands
