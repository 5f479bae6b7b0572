#include "backup/saving/backup_rounds.h"

#include <algorithm>

namespace kontiki::backup {

BackupRounds::Next BackupRounds::after_round(std::int64_t offsets, bool has_missed) {
  if (!has_missed) return Next::kDone;
  if (offsets >= shortest_ - shortest_ / 10) ++stalls_;
  shortest_ = std::min(shortest_, offsets);
  return stalls_ < kStallsMax ? Next::kAgain : Next::kGiveUp;
}

void SeenOffsets::add(std::int64_t offset) {
  if (runs_.empty() || runs_.back().second < offset) runs_.emplace_back(offset, offset);
  runs_.back().second = offset + 1;
}

bool SeenOffsets::contains(std::int64_t offset) const {
  const auto run = std::ranges::upper_bound(runs_, offset, {}, [](const auto& one) { return one.second; });
  return run != runs_.end() && run->first <= offset;
}

}  // namespace kontiki::backup
