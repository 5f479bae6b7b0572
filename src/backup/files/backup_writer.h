// BackupWriter: writes the files of one backup, one at a time. Owned by the code that makes the backup, whose thread it blocks.
#pragma once

#include "backup/files/backup_folder.h"
#include "backup/files/backup_store.h"

#include <memory>
#include <string>
#include <string_view>

namespace kontiki::backup {

class BackupWriter {
 public:
  // It writes plain files into the folder.
  static std::unique_ptr<BackupWriter> plain(std::string folder);
  // It writes compressed parts into a new folder of the store, and holds three of them in memory. Nobody else uses the store
  // while the writer lives.
  static std::unique_ptr<BackupWriter> compressed(BackupStore& store, std::string folder);
  virtual ~BackupWriter() = default;

  virtual std::string address() const = 0;
  // Further bytes go to the end of this file, which may be new. The writer must not be used after a failure.
  virtual Outcome<void> turn_to(const std::string& file) = 0;
  virtual Outcome<void> write(std::string_view bytes) = 0;
  // It makes all files durable, and then writes the manifest.
  virtual Outcome<void> finish(const Manifest& manifest) = 0;
  // After a failure. It deletes the parts that were written, and adds to the failure if they stay.
  virtual void abandon(Failure& failure) = 0;

  // Appends the line and a line feed to the file, and enters the line into the tally.
  Outcome<void> add_line(const std::string& file, RecordTally& tally, const std::string& line);
};

}  // namespace kontiki::backup
