// MergePlan: what `kontiki restore --merge` finds in the backup and in the cluster before it changes anything. Making it
// blocks the command's thread.
#pragma once

#include "backup/merging/job_states.h"
#include "backup/merging/merged_job_batches.h"
#include "backup/merging/merged_steps.h"
#include "backup/merging/present_jobs.h"
#include "backup/restoring/restore_plan.h"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace kontiki::backup {

// The value of metadata::kQueueMerged. A queue soon forgets its finished jobs, so only this tells that they were added.
struct MergeMark {
  // It rises with each other backup, and with --again.
  std::int64_t round = 0;
  // This is the checksum of the manifest.
  std::int64_t backup = -1;
  // So many lines of each file are merged.
  std::int64_t jobs = 0, letters = 0;

  // Any other text gives the mark of no backup.
  static MergeMark parse(std::string_view text);
  std::string text() const;
};

struct MergePlan {
  struct Part {
    SavedTopic saved;
    JobStates states;
    // This is the topic in the cluster, with all its settings.
    SavedTopic target;
  };
  Part jobs;
  std::optional<Part> letters;
  PresentJobs present;
  MergeMark mark;
  // A job in the queue has come from a backup.
  bool has_copies = false;
  // It is null if the saved queue has no batches.
  std::unique_ptr<MergedJobBatches> batches = {};
  MergedSteps steps = {};
};

// Requires that `options` chooses one topic of the manifest. It names a part that it leaves out on `io.err`.
Outcome<MergePlan> plan_merge(Io& io, Session& session, const RestoreOptions& options,
                              const BackupReader& reader, const Manifest& manifest);

}  // namespace kontiki::backup
