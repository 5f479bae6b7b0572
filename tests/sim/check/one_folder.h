// OneFolder: two data folders with one broker id never both vote. The new folder begins to vote in a log with some
// entries. The old folder may know of no later entry that is committed: it would then take part in the same majorities.
#pragma once

#include "model/ids.h"

#include <map>
#include <string>

namespace kontiki::sim {

class OneFolder {
 public:
  // The new folder's replica is out of doubt, and its log ends there.
  void new_one_votes(LogId log_id, Index last) { first_votes_.try_emplace(log_id, last); }
  // Empty, or what is wrong.
  std::string old_one_has_committed(LogId log_id, Index commit) const;

 private:
  std::map<LogId, Index> first_votes_;
};

}  // namespace kontiki::sim
