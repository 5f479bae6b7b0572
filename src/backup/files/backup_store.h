// BackupStore: the files below a folder, or the objects below a prefix of a bucket. Its functions block. One thread uses it at
// a time.
#pragma once

#include "backup/files/shared.h"
#include "bucket/address.h"

#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::backup {

inline constexpr const char* kManifestFile = "cluster.json";

class BackupStore {
 public:
  // `place` is a folder or s3://NAME/PREFIX. This sends and writes nothing.
  static Outcome<std::unique_ptr<BackupStore>> open(const std::string& place, const bucket::Access& access);
  virtual ~BackupStore() = default;

  virtual std::string address_of(const std::string& name) const = 0;
  // Empty for a folder.
  virtual std::string key_source() const = 0;

  // The file appears as a whole, and is durable then.
  virtual Outcome<void> put(const std::string& name, std::string_view bytes) = 0;
  // kNotFound if it does not exist.
  virtual Outcome<std::string> get(const std::string& name) = 0;
  // The names of the folders directly below the place.
  virtual Outcome<std::vector<std::string>> folders() = 0;
  // The files at any depth below one of those. Each name begins with the folder's.
  virtual Outcome<std::vector<std::string>> files(const std::string& folder) = 0;
  // The manifest goes first, so a backup that is deleted in part counts as unfinished.
  virtual Outcome<void> remove_folder(const std::string& name) = 0;
};

}  // namespace kontiki::backup
