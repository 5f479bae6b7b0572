// Reads a write-ahead log that may be damaged anywhere: all intact batches in their order, and the holes between them.
// Changes no file. Blocking. docs/format/wal.md has the reasoning.
#pragma once

#include "base/uuid.h"
#include "env/disk.h"
#include "storage/store_types.h"
#include "storage/wal/wal_format.h"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::storage {

struct WalVisitor {
  // Batches that had been synced are lost here. They had records of these logs only; none: of any log.
  std::function<void(const std::optional<std::vector<TouchedLog>>&)> hole;
  // `has_notes`: the log notes what is committed, in the file of the record or in a later one.
  std::function<void(WalRecord&&, bool has_notes)> record;
};

struct SurveyedWal {
  Uuid store = {};
  std::uint32_t version = kWalVersion;  // the newest of its files
  bool is_version_known = false;
  std::uint64_t next_file = 1;      // above the numbers of all files in the folder
  std::uint64_t next_sequence = 1;  // above those of all batches
  std::vector<std::string> damage = {};
  std::vector<std::string> damaged_files = {};  // without those that segments may point to

  bool may_have_held_segments() const { return version >= kWalVersionOfNotes || !is_version_known; }
};

// Without `store` the newest sound file header names it. Errors: kIo, kFormat.
Result<SurveyedWal, Error> survey_wal(env::Disk& disk, const std::string& dir, std::optional<Uuid> store,
                                      const WalVisitor& visitor);

}  // namespace kontiki::storage
