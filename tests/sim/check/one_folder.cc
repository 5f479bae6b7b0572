#include "sim/check/one_folder.h"

#include <fmt/format.h>

namespace kontiki::sim {

std::string OneFolder::old_one_has_committed(LogId log_id, Index commit) const {
  const auto first = first_votes_.find(log_id);
  if (first == first_votes_.end() || commit <= first->second) return {};
  return fmt::format("log {}: the old folder has committed entry {}, though the new one votes since entry {}",
                     log_id.value, commit.value, first->second.value);
}

}  // namespace kontiki::sim
