// The tables of a job's steps and children, for `kontiki queue job`.
#pragma once

#include "commands/common/client_commands.h"
#include "kafka_client/steps/shown_steps.h"

#include <cstdint>

namespace kontiki::commands {

// It prints nothing for a job without steps.
void print_steps(Io& io, const kafka_client::QueueJob& job);
// The page has left out `skipped` children at its start.
void print_children(Io& io, const kafka_client::ChildPage& page, std::int64_t skipped);

}  // namespace kontiki::commands
