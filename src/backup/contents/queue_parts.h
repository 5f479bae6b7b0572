// A queue's name stands for the whole queue. Its parts are the topics dlq.NAME and results.NAME, as far as it uses them.
// The parts of another topic are the dead-letter topics of its subscriptions.
// The functions that take a Session block the command's thread.
#pragma once

#include "backup/files/backup_folder.h"
#include "backup/files/shared.h"

#include <cstdio>
#include <string>
#include <vector>

namespace kontiki::backup {

// Empty if the topic is no queue. A dead-letter topic with another name may serve other queues, and is no part.
std::vector<std::string> parts_of_queue(const std::string& name, const SettingValues& settings);

// Whether the user may not describe a topic of this name. The brokers do not tell whether it exists.
Outcome<bool> is_hidden_topic(Session& session, const std::string& name);

// The chosen topics, and then their parts. It names each part that the backup lacks on `err`.
std::vector<std::string> with_saved_parts(std::FILE* err, const Manifest& manifest,
                                          const std::vector<std::string>& chosen);

// Both append the parts of the chosen queues to `chosen`, and name each part that they leave out on `err`.
// A part that the user may not read is a lack of the backup.
Outcome<void> add_parts_to_backup(Session& session, std::FILE* err, bool with_records,
                                  std::vector<std::string>& chosen, std::vector<BackupLack>& lacks);
// A restore leaves out a part that the backup lacks, or that the cluster has in use.
Outcome<void> add_parts_to_restore(Session& session, std::FILE* err, const Manifest& manifest,
                                   std::vector<std::string>& chosen);

}  // namespace kontiki::backup
