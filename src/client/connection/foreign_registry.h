// Reads all of another schema registry by Confluent's API. It blocks, and changes nothing there.
#pragma once

#include "client/terminal/shared.h"
#include "posix/web_request.h"
#include "remote/schemas/schema_set.h"

#include <cstdio>

namespace kontiki::client {

// `access` has the registry's URL and login. It fails at contexts and rules, and warns on `err` of parts that are left out.
Outcome<remote::SchemaSet> read_foreign_registry(posix::WebRequest access, std::FILE* err);

}  // namespace kontiki::client
