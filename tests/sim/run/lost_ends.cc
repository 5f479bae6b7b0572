#include "sim/run/lost_ends.h"

#include "sim/file_harm.h"
#include "storage/recovery.h"
#include "storage/wal/flush_mark.h"

#include <fmt/format.h>

#include <array>
#include <vector>

namespace kontiki::sim {
namespace {

bool has_sound_mark(SimDisk& disk, const std::string& store) {
  disk.suspend_faults(true);
  const auto id = storage::read_identity(disk, store).value_or(std::nullopt);
  const bool is_sound = id && storage::read_flush_mark(disk, store + "/wal", *id).value_or(0) > 0;
  disk.suspend_faults(false);
  return is_sound;
}

}  // namespace

void LostEnds::look(const SimDisk& disk) {
  if (!prng_.chance(1, 8)) return;
  older_.clear();
  for (const std::string& path : disk.files())
    if (path.ends_with(".wal")) older_.emplace(path, *disk.contents(path));
}

std::optional<std::string> LostEnds::strike(SimDisk& disk, std::size_t shards) {
  const std::string store = fmt::format("/data/shard-{}", prng_.below(shards));
  const bool spares_newest = prng_.chance(1, 4);
  if (!has_sound_mark(disk, store)) return std::nullopt;
  if (spares_newest) return strike_other(disk, store);
  std::string newest;
  for (const std::string& path : disk.files())
    if (path.starts_with(store + "/wal/") && path.ends_with(".wal")) newest = path;
  const Harm harm = kHarms.at(prng_.below(kHarms.size()));
  harm_file(disk, newest, harm, older_, prng_.below(100));
  return fmt::format("{} is {}", newest, name_of(harm));
}

// harmed_files_test.cc shows that a broker notices the loss in each of these kinds.
std::optional<std::string> LostEnds::strike_other(SimDisk& disk, const std::string& store) {
  constexpr std::array kSuffixes{".wal", ".kept", ".list", ".seg", ".idx", "/snapshot", "/store"};
  const char* suffix = kSuffixes.at(others_prng_.below(kSuffixes.size()));
  std::vector<std::string> paths = disk.files();
  std::erase_if(paths, [&](const std::string& path) {
    return !path.starts_with(store + "/") || !path.ends_with(suffix) || path.contains("/damaged/") ||
           path.contains("/discarded/");
  });
  if (paths.empty()) return std::nullopt;
  const std::string& path = paths[others_prng_.below(paths.size())];
  Harm harm = kHarms.at(others_prng_.below(kHarms.size()));
  // A compaction or a refill gives a name to another sound file, which the table does not cover. The older self of a file
  // that has only grown is its beginning.
  if (harm == Harm::kOlderSelf && !path.ends_with(".wal")) harm = Harm::kCut;
  harm_file(disk, path, harm, older_, others_prng_.below(100));
  return fmt::format("{} is {}", path, name_of(harm));
}

}  // namespace kontiki::sim
