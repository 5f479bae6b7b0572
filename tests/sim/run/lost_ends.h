// LostEnds: harms a file of a store, mostly the newest of its WAL, after a kill or a stop, in each way of sim/file_harm.h. It has a
// random stream of its own, so the other faults of a seed draw the same numbers. Owned by Faults.
#pragma once

#include "base/prng.h"
#include "sim/disk_copy.h"

#include <cstdint>
#include <optional>
#include <string>

namespace kontiki::sim {

class LostEnds {
 public:
  explicit LostEnds(std::uint64_t seed) : prng_(seed ^ 0x656e6473ULL), others_prng_(seed ^ 0x6f74686572ULL) {}

  // Sometimes copies the files, which are the older selves from then on.
  void look(const SimDisk& disk);
  // Returns the file and its harm. None if chance has spared the disk, or if no flush mark would show the loss.
  std::optional<std::string> strike(SimDisk& disk, std::size_t shards);

 private:
  std::optional<std::string> strike_other(SimDisk& disk, const std::string& store);

  Prng prng_;
  Prng others_prng_;
  DiskCopy older_;
};

}  // namespace kontiki::sim
