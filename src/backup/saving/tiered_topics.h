// These functions handle tiered topics in a backup. They block.
#pragma once

#include "backup/saving/topic_saver.h"

#include <string>

namespace kontiki::backup {

// Before the records of a topic are saved. A backup with `saves_tiered` notes the size of the topic's objects. Any other raises
// the starts to the messages that are not uploaded yet, and enters that into the manifest.
Outcome<void> begin_tiered_topic(BackupJob& job, const SavedTopic& topic, kafka_client::Offsets& starts);
// It enters the earliest offsets of the tiered topics. It does not wait for a missing leader.
void note_tiered_starts(Session& session, Manifest& manifest);
// A sentence for the user, unless the backup reads nothing from the bucket.
std::string tiered_backup_warning(const BackupJob& job);

}  // namespace kontiki::backup
