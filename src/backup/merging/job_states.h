// JobStates: which records of one topic its own share group has finished, in a backup or in the cluster. Owned by one
// `kontiki restore --merge`, whose thread its making blocks. It takes 48 bytes for each run of jobs in the same state.
#pragma once

#include "backup/contents/unfinished_file.h"
#include "backup/merging/job_batch_runs.h"
#include "kafka/messages/job_facts.h"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace kontiki::backup {

class JobStates {
 public:
  static Outcome<JobStates> of_backup(const BackupReader& reader, const Manifest& manifest,
                                      const SavedTopic& topic);
  // The group of a queue has the name of its topic.
  static Outcome<JobStates> of_cluster(Session& session, const std::string& topic, const std::string& group,
                                       const OffsetRanges& ranges);

  // None if the record is finished or cancelled.
  std::optional<kafka::UnfinishedRun> unfinished(std::int32_t partition, std::int64_t offset) const;
  std::optional<kafka::UnfinishedRun> unfinished(const RecordView& record) const {
    return unfinished(record.partition, record.offset);
  }
  // False also if the queue has forgotten the outcome. Requires a finished job of a queue.
  bool is_accepted(const RecordView& job) const;
  // Only a queue of one partition gets batches, so these are those of partition 0.
  const JobBatchRuns& batches() const { return batches_; }

  void add_page(const UnfinishedPage& page) { partitions_[page.partition].pages[page.end_offset] = page; }
  void add_facts(std::int32_t partition, const kafka::FactPage& page);

 private:
  struct Partition {
    std::int64_t start = 0;
    // The keys are the end offsets. An offset from the start on that no page covers is unfinished.
    std::map<std::int64_t, UnfinishedPage> pages;
    std::set<std::int64_t> cancelled;
    // The keys are the last offsets.
    std::map<std::int64_t, kafka::JobFact> outcomes;
    std::int64_t forgotten_below = 0;
  };

  std::map<std::int32_t, Partition> partitions_;
  JobBatchRuns batches_;
};

}  // namespace kontiki::backup
