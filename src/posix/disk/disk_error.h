// The errors of the system's file operations, as env/disk.h names them.
#pragma once

#include "env/disk.h"

namespace kontiki::posix {

// The kind of an errno value that a file operation left.
env::DiskError disk_error_of(int error_number);

}  // namespace kontiki::posix
