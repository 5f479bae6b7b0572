// Reads all of another schema registry by Confluent's API. It blocks, and changes nothing there.
#pragma once

#include "commands/terminal/shared.h"
#include "kafka_client/schemas/import_choice.h"
#include "posix/network/web_request.h"

#include <cstdio>

namespace kontiki::commands {

// `access` has the registry's URL and login. A context, and a subject with rules or a wrong answer, is left out.
// `err` gets a warning of fields that are not copied.
Outcome<kafka_client::ImportChoice> read_foreign_registry(posix::WebRequest access, std::FILE* err);

}  // namespace kontiki::commands
