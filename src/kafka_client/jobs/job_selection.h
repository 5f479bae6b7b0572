// Lists, counts, cancels and runs all jobs of a queue that pass a filter, for the commands and the HTTP API alike. A filter
// needs the right to read the queue. Arguments outlive the Tasks.
#pragma once

#include "kafka_client/jobs/error_counts.h"
#include "kafka_client/jobs/offset_ranges.h"
#include "kafka_client/jobs/queue_jobs.h"

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace kontiki::kafka_client {

// By the values of Job::why.
inline constexpr std::array<std::string_view, 10> kJobWaits{
    "", "delay", "backoff", "key", "key-limit", "transaction", "batch", "sleep", "signal", "children"};
// Whether a run can end the wait with this name.
bool can_be_run(std::string_view why);
inline constexpr std::string_view kWaitsThatRun =
    "a delay, a back-off, a batch, a sleep, a signal or its children";

// In the user's words. A wrong one fails with Code::kBadRequest.
struct JobSelection {
  // One of kJobStates, "retrying" (waiting for a back-off) or "unfinished". None: the widest that the other fields allow.
  std::optional<std::string> state = {};
  std::optional<std::string> why = {};
  std::optional<std::string> key = {};
  std::optional<std::string> error = {};  // the whole last error; empty: none is known
  std::optional<std::string> sort = {};   // "offset", "due" or "priority"; only for a list
  TextFilter text = {};

  bool is_empty() const { return !state && !why && !key && !error && !sort && text.is_empty(); }
};

// As list_jobs(). By due time, the jobs of all partitions are merged.
Task<JobPage> list_selected_jobs(Client& client, const Queue& queue, const JobSelection& selection,
                                 std::int32_t limit, const std::string& cursor);

// The next two return with a cursor after about ten seconds. They are done when it is empty.
struct JobTally {
  std::int64_t jobs = 0;
  std::int64_t without_error =
      0;  // failed jobs that a filter by error has left out, because their error is not known
  ErrorCounts by_error = ErrorCounts(ErrorCounts::By::kError);
  ErrorCounts by_pattern = ErrorCounts(ErrorCounts::By::kPattern);
  std::string cursor = {};
};
Task<> count_selected_jobs(Client& client, const Queue& queue, const JobSelection& selection,
                           JobTally& tally);

// A run passes over the jobs that wait for a batch or in a step, unless `why` names their wait.
// It meets each job once, and leaves those that are added after it has reached their partition. After a failure,
// `sweep` has the work until then.
struct JobSweep {
  SteeredJobs steered = {};
  std::int64_t without_error = 0;  // as in a JobTally
  std::string cursor = {};
  // A dry run changes nothing, and adds the jobs that it finds to `ranges`.
  bool is_dry_run = false;
  // These are joined. If there are any, a real run leaves all jobs outside of them, and does not count `without_error`.
  OffsetRanges ranges = {};
  std::int64_t parents = 0;  // of the jobs found; they wait for children
};
Task<> steer_selected_jobs(Client& client, const Queue& queue, Steer how, const JobSelection& selection,
                           std::int64_t limit, JobSweep& sweep);

}  // namespace kontiki::kafka_client
