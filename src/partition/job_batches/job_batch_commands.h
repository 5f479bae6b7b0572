// The commands of a partition's log for batches. Values.
// Design: docs/design/jobs.md. Encoding: docs/format/partition-snapshot.md.
#pragma once

#include "base/bytes_io.h"
#include "partition/job_batches/job_runs.h"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::partition {

// It announces the members and followers among the next records. It counts only if they follow in the same term.
struct JoinJobBatches {
  // These are neighbouring jobs with the same fields. An empty name stands for no field.
  struct Jobs {
    Offset first{0};
    Offset last{0};
    std::string batch = {};
    std::string after = {};
    When when = When::kAccepted;
    // The first job returns in place of the job at this offset, and each further one in place of the next.
    Offset earlier = kNoOffset;
    friend bool operator==(const Jobs&, const Jobs&) = default;
  };
  // This is the queue's own group.
  std::string group = {};
  std::int64_t at_ms = 0;
  // This is the base offset of the records.
  Offset base{0};
  std::vector<Jobs> jobs = {};
  // The source of a mirror's copy had no record for some of their offsets. It may have deleted members there.
  bool lacks_records = false;
  // Members that return then note their first adds, and names can begin anew.
  bool has_level12_rules = false;
  // The records have the first jobs of these flows. Each begins anew if it has ended. It needs the field above.
  std::vector<std::string> begun_flows = {};
  friend bool operator==(const JoinJobBatches&, const JoinJobBatches&) = default;
};

// It replaces the members, or the followers, from `from` to before `to` by those of a backup or of a mirror's source.
struct JobBatchPage {
  // The state has the batch's number at its origin. The window decides which jobs are open.
  struct Row {
    JobRun run = {};
    std::string batch = {};
    friend bool operator==(const Row&, const Row&) = default;
  };
  std::string group = {};
  bool of_followers = false;
  Offset from{0};
  Offset to{0};
  std::vector<Row> rows = {};
  friend bool operator==(const JobBatchPage&, const JobBatchPage&) = default;
};

// It dates the batches that have ended, and forgets the old ones. Both times are in ms since 1970.
struct ForgetJobBatches {
  // The queue keeps its results and its dead letters for so long.
  struct Needs {
    std::int64_t results_ms = 0;
    std::int64_t letters_ms = 0;
    friend bool operator==(const Needs&, const Needs&) = default;
  };
  // This time is never behind.
  std::int64_t at_ms = 0;
  // This time is never ahead.
  std::int64_t due_ms = 0;
  bool lacks_memory = false;
  std::optional<Needs> needs = {};
  friend bool operator==(const ForgetJobBatches&, const ForgetJobBatches&) = default;
};

}  // namespace kontiki::partition
