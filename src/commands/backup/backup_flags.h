// The flags that `kontiki backup` and `kontiki restore` share. One thread.
#pragma once

#include "bucket/address.h"
#include "commands/terminal/shared.h"

namespace kontiki::commands {

inline constexpr const char* kOnlyNamedHelp =
    "leave out the dead letters and results that belong to what --topic names";

// Adds --bucket-endpoint, --bucket-keys and --bucket-instance-role.
void add_bucket_flags(Syntax command, bucket::Access& access);

}  // namespace kontiki::commands
