// The commands and flags of `kontiki queue job` that choose jobs by a filter.
#pragma once

#include "commands/terminal/shared.h"
#include "kafka_client/jobs/job_selection.h"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::commands {

// --name, --batch and the other flags of a TextFilter. `into` lives as long as the command line.
void add_text_filter_flags(Syntax command, kafka_client::TextFilter& into);
// The same, and --state, --why, --key, --key-hex and --error.
void add_selection_flags(Syntax command, kafka_client::JobSelection& into,
                         const std::vector<std::string>& states, std::string_view state_help);
Syntax::Take take_optional(std::optional<std::string>& into);
// A table hides the control characters and outer blanks of an error. This finds the error that --error was copied from.
// If there is none, it names errors that contain the text on standard error.
Outcome<kafka_client::JobSelection> with_stored_error(Io& io, Session& session,
                                                      const kafka_client::Queue& queue,
                                                      kafka_client::JobSelection selection);
// count, run-all and cancel-all.
void add_selected_job_commands(Syntax job);

}  // namespace kontiki::commands
