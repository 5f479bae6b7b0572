#include "posix/disk/disk_error.h"

#include <cerrno>

namespace kontiki::posix {

env::DiskError disk_error_of(int error_number) {
  using env::DiskError;
  switch (error_number) {
    case ENOENT:
    case ENOTDIR:
      return DiskError::kNotFound;
    case EEXIST:
    case ENOTEMPTY:
      return DiskError::kExists;
    case EACCES:
    case EPERM:
    case EROFS:
    case EBADF:
      return DiskError::kDenied;  // EBADF: written to, but opened for reading
    case ENOSPC:
    case EDQUOT:
      return DiskError::kNoSpace;
    default:
      return DiskError::kIo;
  }
}

}  // namespace kontiki::posix
