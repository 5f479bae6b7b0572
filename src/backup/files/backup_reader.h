// BackupReader: reads the files of one backup, plain or in compressed parts. Owned by one `kontiki restore`, whose thread it
// blocks. It holds one part in memory, and the line that it visits.
#pragma once

#include "backup/files/backup_folder.h"
#include "backup/files/backup_store.h"
#include "backup/files/renaming.h"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

namespace kontiki::backup {

class BackupReader {
 public:
  // The place of `store` is the backup. `parts` are those of its manifest.
  BackupReader(BackupStore& store, std::optional<PartCounts> parts, Renaming renaming)
      : store_(store), parts_(std::move(parts)), renaming_(std::move(renaming)) {}

  // The manifest has the new names already, and the files have the saved ones.
  const Renaming& renaming() const { return renaming_; }

  // Returns whether the reading goes on.
  using LineVisitor = std::function<Outcome<bool>(std::string_view line, std::int64_t number)>;
  // kDamaged if the lines do not match the tally. It fails once interrupted().
  Outcome<void> read_lines(const std::string& file, const RecordTally& saved, const LineVisitor& visit) const;
  unexpected<Failure> damaged_line(const std::string& file, std::int64_t number, std::string_view why) const;
  Outcome<void> read_records(const SavedTopic& topic, const RecordVisitor& visit) const;

 private:
  using Take = std::function<Outcome<bool>(std::string_view line)>;
  // Both return whether they have reached the end.
  Outcome<bool> read_plain(const std::string& file, const Take& take) const;
  Outcome<bool> read_parts(const std::string& file, std::int64_t count, const Take& take) const;

  BackupStore& store_;
  const std::optional<PartCounts> parts_;
  const Renaming renaming_;
};

}  // namespace kontiki::backup
