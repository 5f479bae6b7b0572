#include "multiraft/peers/abandonment.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>

namespace kontiki::multiraft {
namespace {

// Only a recovery retires a folder that stays registered. That lasts until its broker is replaced or removed.
enum class Exclusion : std::uint8_t { kNone, kRetired, kAbandoned };

// The most that `roster` says against a folder that `other` still uses.
Exclusion exclusion_by(const Roster& roster, const Roster& other) {
  Exclusion most = Exclusion::kNone;
  for (const Roster::Member& one : other.members) {
    if (other.retirement(one.folder) != nullptr || roster.retirement(one.folder) == nullptr) continue;
    most = std::max(most, roster.lists(one.broker, one.folder) ? Exclusion::kAbandoned : Exclusion::kRetired);
  }
  return most;
}

}  // namespace

// The former cluster may have gone on, and have removed the survivors.
bool has_superseded(const Roster& recovered, const Roster& former) {
  return recovered.cluster_id != former.cluster_id &&
         exclusion_by(recovered, former) > exclusion_by(former, recovered);
}

std::string abandonment_text(const std::string& dir) {
  return fmt::format(
      "The data folder {0} was abandoned by `kontiki recover`, and the cluster has gone on without it. Messages that "
      "it took now would be lost. Start its broker with an empty folder. To read the old data instead, keep the "
      "broker away from the recovered cluster, and delete the file {0}/{1}.",
      dir, kAbandonedName);
}

}  // namespace kontiki::multiraft
