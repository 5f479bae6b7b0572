// The first step of a start: it deals with all that `kontiki recover` may have left in the data folder. Blocking.
#pragma once

#include "env/disk.h"
#include "storage/store_types.h"

#include <string>

namespace kontiki::multiraft {

// Completes a recovery that was decided, and removes the new files of one that was not. Refuses a folder that was
// abandoned, or whose recovery may have changed other folders.
Result<void, storage::Error> settle_recovery(env::Disk& disk, const std::string& dir);

}  // namespace kontiki::multiraft
