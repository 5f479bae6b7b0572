// The steps of jobs in a backup (docs/design/backup.md). They are facts in a file of their own, and headers of letters
// and of redriven jobs.
#pragma once

#include "backup/files/backup_folder.h"
#include "backup/files/shared.h"

#include <string_view>

namespace kontiki::backup {

// A job that arrives after the steps were read keeps the steps that its redrive gave it. Any other copy of that header
// is removed. The topic is marked if the record has steps then. Pure.
void settle_steps_in(RecordView& record, SavedTopic& topic);

// It refuses a cluster that would drop the topic's steps. `undone` is the word for what does not happen then.
Outcome<void> check_steps_fit(Session& session, const SavedTopic& topic, std::string_view undone);

}  // namespace kontiki::backup
