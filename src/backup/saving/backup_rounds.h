// The bookkeeping of a backup that reads logs while the brokers remove records (docs/design/backup.md). Pure; owned by one
// RecordSaver.
#pragma once

#include <cstdint>
#include <utility>
#include <vector>

namespace kontiki::backup {

// Decides after each round whether the backup reads on to the new ends of the logs.
class BackupRounds {
 public:
  enum class Next : std::uint8_t { kDone, kAgain, kGiveUp };
  static constexpr int kStallsMax = 8;  // rounds that were not a tenth shorter than all before them

  // The round has passed so many offsets. `has_missed`: a record among them was removed before it was read.
  Next after_round(std::int64_t offsets, bool has_missed);

 private:
  std::int64_t shortest_ = INT64_MAX;
  int stalls_ = 0;
};

// The offsets of one partition whose records a backup has read. It takes 16 bytes for each gap, as a restore does.
class SeenOffsets {
 public:
  void add(std::int64_t offset);  // rising
  bool contains(std::int64_t offset) const;

 private:
  std::vector<std::pair<std::int64_t, std::int64_t>> runs_;  // the first offset, and the one after the last
};

}  // namespace kontiki::backup
