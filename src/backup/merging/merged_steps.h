// MergedSteps: the saved steps of one queue's unfinished jobs. Workers may take a merged job at once, so it must bring its
// steps along, as a redriven job does. The steps wait in a temporary file, and the memory has 64 bytes for each such job.
// Owned by one `kontiki restore --merge`.
#pragma once

#include "backup/files/backup_reader.h"
#include "backup/merging/job_states.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>

namespace kontiki::backup {

class MergedSteps {
 public:
  static Outcome<MergedSteps> of_backup(const BackupReader& reader, const Manifest& manifest,
                                        const SavedTopic& queue, const JobStates& states);

  // It gives a saved job the header with its steps, if it has any. The job then points into `text`.
  Outcome<void> add_to(RecordView& job, std::string& text) const;

 private:
  struct Place {
    std::int64_t position = 0;
    std::size_t bytes = 0;
  };
  Outcome<void> keep(std::int32_t partition, const kafka::JobFact& row);

  // It is null until the first job.
  OpenFile file_;
  std::int64_t file_bytes_ = 0;
  // The keys are partitions and offsets.
  std::map<std::pair<std::int32_t, std::int64_t>, Place> places_;
};

}  // namespace kontiki::backup
