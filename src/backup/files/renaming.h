// Renaming: the names that `restore --as` gives to a topic or a queue, to its parts and to its own groups. Everything else in the
// backup is left out, so that the copy touches nothing that clients use. Pure; owned by a BackupReader.
#pragma once

#include "backup/files/backup_folder.h"

#include <map>
#include <string>
#include <vector>

namespace kontiki::backup {

class Renaming {
 public:
  // This one keeps every name.
  Renaming() = default;
  // `chosen` has a topic of the manifest, and then its parts. kUsage if a new name is not valid.
  static Outcome<Renaming> of(const Manifest& manifest, const std::vector<std::string>& chosen,
                              const std::string& name);

  // Both are empty for a name that is left out.
  std::string topic(const std::string& saved) const { return new_name(topics_, saved); }
  std::string group(const std::string& saved) const { return new_name(groups_, saved); }
  // Requires a name that topic() gives.
  std::string saved_topic(const std::string& renamed) const;

  void apply(Manifest& manifest) const;
  // A dead letter of the queue then names the copy, so that a redrive goes there. The record points into this object.
  void apply(RecordView& record) const;

 private:
  using Names = std::map<std::string, std::string>;
  std::string new_name(const Names& names, const std::string& saved) const;
  void detach(SavedTopic& topic) const;

  // Invariant: all four are empty, or topics_ maps from_ to to_.
  std::string from_, to_;
  Names topics_, groups_;
};

}  // namespace kontiki::backup
