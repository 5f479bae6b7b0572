// Remains: the sound entries of a log that stand behind a hole, or that were in memory when the log was set aside.
// No replica serves them. They are kept in a file for `kontiki recover` (docs/format/recovery.md). Blocking.
#pragma once

#include "env/disk.h"
#include "storage/file_swap.h"
#include "storage/store_types.h"
#include "storage/wal/wal_format.h"

#include <map>
#include <string>

namespace kontiki::storage {

inline constexpr const char* kRemainsName = "remains.wal";

struct Remains {
  LogState state;  // with the doubt that began then
  std::map<Index, Entry> entries;
  Index committed;
  Offset end = kNoOffset;  // the log never had a record from here on; kNoOffset: not known

  // Adds what another file has of the log. Its end counts only if no doubt has followed, which `doubt` tells.
  void add(const Remains& other, const Doubt& doubt);
};
using RemainsOfLogs = std::map<LogId, Remains>;

void write_remains(NewFile file, const RemainsOfLogs& logs);
// As far as the file is intact; nothing if it is missing.
Result<RemainsOfLogs, Error> read_remains(env::Disk& disk, const std::string& path);

// Where the salvages of the store in `dir` leave their files, each in a folder of its own.
inline std::string salvaged_in(const std::string& dir) {
  return dir + ".damaged";
}
// What these salvages have left of the logs that are in doubt.
Result<RemainsOfLogs, Error> read_salvaged(env::Disk& disk, const std::string& dir,
                                           const std::map<LogId, Doubt>& doubts);

// A clause such as "offsets 5 to 9 are lost", of a log whose sound part ends with `last`.
std::string describe_loss(const LogStart& last, const Remains& remains);

}  // namespace kontiki::storage
