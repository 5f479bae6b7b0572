// Recovery: builds the memory of a Store from its folder, or makes a new folder. Runs once, in Store::open,
// blocking.
#pragma once

#include "base/uuid.h"
#include "env/clock.h"
#include "env/disk.h"
#include "storage/log.h"
#include "storage/store_types.h"
#include "storage/wal/wal_scan.h"

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::storage {

// The file DIR/store: written last when a store is made, so it says that the rest was there.
Slice encode_identity(const Uuid& store);
// None if the file is missing.
Result<std::optional<Uuid>, Error> read_identity(env::Disk& disk, const std::string& dir);
// A new one differs from those made with another `seed`, at another time or for another folder.
Result<Uuid, Error> load_or_create_identity(env::Disk& disk, env::Clock& clock, const std::string& dir,
                                            std::uint64_t seed);

// What the WAL says of one log, replayed record by record.
struct ReplayedLog {
  bool known = false;  // a state was seen; without one the log was removed or never made
  LogState state;
  std::uint64_t state_file = 0;
  std::map<Index, TailEntry> entries;
  Index committed;  // by the newest note
};
using Replay = std::map<LogId, ReplayedLog>;
void replay(Replay& logs, std::uint64_t file, WalRecord&& record);

// Moves the entries after the segments' end into the log's tail. Error if one is missing.
Result<void, Error> adopt_tail(Log& log, ReplayedLog& from, const std::string& wal_dir);

}  // namespace kontiki::storage
