// Salvage: damage in the write-ahead log costs only the logs that the lost batches touched. These keep their segments
// and the sound beginning of their tails, and are in doubt. All other logs keep their entries and their votes. A fresh
// file then restates all logs. docs/design/repair.md has the reasoning.
//
// Blocking, for a store that is not open. Store::open() salvages; `kontiki recover` uses the two halves.
#pragma once

#include "env/disk.h"
#include "storage/file_swap.h"
#include "storage/repair/remains.h"
#include "storage/store_types.h"
#include "storage/wal/wal_survey.h"

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace kontiki::storage {

struct FoundLog {
  LogState state;
  std::vector<Entry> tail;  // follows state.end.last without a gap
  // The tail is committed up to here. Entries of a store without notes count as committed, since nothing is known.
  Index committed;
  std::vector<Entry> doubles = {};  // entries of the segments that the write-ahead log still has; rising

  LogStart last() const { return tail.empty() ? state.end.last : end_of(tail.back().header); }
  static LogStart end_of(const EntryHeader& header) {
    return {header.index, header.term, header.next_offset()};
  }
};

struct FoundStore {
  SurveyedWal wal;
  Uuid next_id;  // for a store that was damaged: it may have forgotten whole logs
  std::map<LogId, FoundLog> logs;
  RemainsOfLogs remains;              // of the logs that this damage has put in doubt
  std::vector<std::string> unsynced;  // segments of which the states name more than the write-ahead log did
};

// Reads the store in `dir` as a salvage would leave it, and changes nothing. Errors: kIo, kFormat.
Result<FoundStore, Error> survey_store(env::Disk& disk, const std::string& dir, std::uint64_t seed);
// Adds to `swap` the files that make the logs of `found` the content of the store.
void restate_store(env::Disk& disk, const std::string& dir, const FoundStore& found, FileSwap& swap);

// An empty folder with this suffix tells a salvage that the log was begun anew: it has set its files aside, or it was
// removed and created again.
inline constexpr const char* kRefilledSuffix = ".refilled";

// The staging folder of a salvage.
inline std::string salvage_of(const std::string& dir) {
  return dir + ".salvage";
}
Result<void, Error> salvage(env::Disk& disk, const std::string& dir, std::uint64_t seed, const Error& why);

}  // namespace kontiki::storage
