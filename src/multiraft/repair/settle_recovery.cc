#include "multiraft/repair/settle_recovery.h"

#include "base/log.h"
#include "multiraft/peers/abandonment.h"
#include "storage/codec.h"
#include "storage/file_swap.h"
#include "storage/repair/recover_advice.h"

#include <fmt/format.h>

#include <algorithm>

namespace kontiki::multiraft {

Result<void, storage::Error> settle_recovery(env::Disk& disk, const std::string& dir) {
  auto names = disk.list(dir);
  const auto has = [&](const char* name) { return names && std::ranges::count(*names, name) != 0; };
  if (has(storage::kRecoveryStagingName)) {
    const std::string staging = dir + "/" + storage::kRecoveryStagingName;
    log(LogLevel::kWarning, "A recovery of {} was interrupted. {}", dir,
        storage::FileSwap::is_pending(disk, staging) ? "This start completes it."
                                                     : "It has changed no data.");
    if (auto finished = storage::FileSwap::finish(disk, staging); !finished) return finished;
    names = disk.list(dir);
  }
  // The next step of the start has the better words for a folder that this user may not read.
  if (!names && names.error() != env::DiskError::kNotFound && names.error() != env::DiskError::kDenied)
    return unexpected(storage::io_error("list", dir, names.error()));
  if (has(storage::kRecoveringName))
    return unexpected(
        storage::Error{storage::ErrorCode::kFormat,
                       fmt::format("A recovery of {} was interrupted. Run the same `kontiki recover` "
                                   "again, with all of its folders, to complete it.",
                                   dir)});
  if (has(kAbandonedName))
    return unexpected(storage::Error{storage::ErrorCode::kFormat, abandonment_text(dir)});
  return {};
}

}  // namespace kontiki::multiraft
