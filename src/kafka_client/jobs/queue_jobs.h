// Lists, shows, cancels and runs the single jobs of a queue, and reads its figures, for the commands and the HTTP API alike.
// Arguments outlive the Tasks.
#pragma once

#include "kafka/messages/list_jobs.h"
#include "kafka_client/jobs/queues.h"
#include "kafka_client/jobs/text_filter.h"
#include "model/job_history.h"
#include "model/job_step.h"

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace kontiki::kafka_client {

// By the values of ListJobsRequest::state.
inline constexpr std::array<std::string_view, 5> kJobStates{"ready", "locked", "waiting", "dead", "finished"};
inline constexpr std::size_t kJobIdBytesMax = 32'767;

struct JobPlace {
  std::int32_t partition = 0;
  std::int64_t offset = 0;
  friend auto operator<=>(const JobPlace&, const JobPlace&) = default;
};

struct QueueJob {
  // A further value of facts.outcome. The mark of a letter does not say how it was handled.
  static constexpr std::int8_t kRedrivenOrDropped = 4;

  JobPlace place = {};  // in the queue; -1 if a letter does not say
  kafka::ListJobsResponse::Job facts = {};
  std::optional<JobPlace> letter = {};  // of a dead job, in the queue's dead-letter topic
  // A letter tells when its job was added. It is -1 for other jobs, and for the letters that older releases have written.
  std::int64_t added_ms = -1;
  // Only find_job() sets it.
  std::optional<JobHistory> history = {};
  // find_job() has waited for the letter of this dead job in vain.
  bool has_late_letter = false;
  // None: they were not read. See find_job_with_steps().
  std::optional<JobSteps> steps = {};
  // So many further steps are lost, or cannot be read.
  std::int32_t lost_steps = 0;
};

// An id, or else a place.
struct JobName {
  std::optional<std::string> id = {};
  JobPlace place = {};
};

std::string job_name_text(const JobName& name);  // "with the id 'a'"
// "The queue 'q' has no job with the id 'a'.", and the likely reason. `names` is not empty.
std::string unknown_jobs_text(const Queue& queue, const std::vector<JobName>& names);
Outcome<> check_job_name(const Queue& queue, const JobName& name);

struct JobPage {
  std::vector<QueueJob> jobs = {};  // about 2 MiB at most, with the start of each value
  std::string cursor = {};          // for the next page; empty: this is the last one
  std::int64_t searched = 0;        // jobs that a TextFilter has looked at for this page
  // The list of dead jobs may lack some, because their letters have not arrived.
  bool has_late_letters = false;
};
// Partition after partition. A page that has a cursor may be short. `cursor` is empty for the first page.
// `by_priority` counts only for the ready jobs of a queue with priorities.
Task<JobPage> list_jobs(Client& client, const Queue& queue, std::string_view state, std::int32_t limit,
                        const std::string& cursor, const TextFilter& filter, bool by_priority);
// The newest job of that name, with its whole value and its result. Code::kNotFound if there is none.
Task<QueueJob> find_job(Client& client, const Queue& queue, const JobName& name);

enum class Steer : std::uint8_t { kCancel, kRun, kRelease };
struct SteeredJobs {
  std::int64_t found = 0;
  std::int64_t changed = 0;
  // An offset among known ones of its partition is here only if the user may read the queue.
  std::vector<JobName> unknown = {};
  std::string warning = {};
  bool has_locked = false;  // a worker has one of the cancelled jobs
};
// After a cancellation: one of the first ids also names an older job's result, which outlasts the cancelled job.
Task<std::string> older_result_warning(Client& client, const Queue& queue, const std::vector<JobName>& names);
// An id stands for all its jobs. If no job has changed, it fails: with Code::kNotFound if a name is unknown, and else with
// Code::kConflict. SteeringScope explains `spares_signals`.
Task<SteeredJobs> steer_jobs(Client& client, const Queue& queue, Steer how, const std::vector<JobName>& names,
                             bool spares_signals = false);
struct SteeringScope {
  // A cancellation leaves the jobs that a worker has by now.
  bool spares_locked = false;
  // A run also releases the jobs that wait for a batch.
  bool runs_followers = false;
  // A run also ends a sleep, times the wait for a signal out, and wakes a parent.
  bool ends_waits = false;
  // It leaves the wait for a signal. A job may have gone on to one since the user saw it.
  bool spares_signals = false;
};
// Up to 1,000 jobs of one partition. It also succeeds if none has changed, and leaves `unknown` empty.
// With `has_locked`, the caller must outwait_held_jobs().
Task<SteeredJobs> steer_offsets(Client& client, const Queue& queue, Steer how, std::int32_t partition,
                                const std::vector<std::int64_t>& offsets, SteeringScope scope);

struct QueueStats {
  struct Worker {
    std::string id = {};
    std::string client_id = {};  // this and the next are empty unless it is a member of the group
    std::string host = {};
    std::int64_t locked = 0;
  };
  std::int64_t finished = 0;
  std::int64_t span_ms = 0;  // that the next five cover
  std::int64_t succeeded = 0;
  std::int64_t failed = 0;
  double succeeded_per_second = 0;
  double failed_per_second = 0;
  std::vector<std::int64_t> waits_ms = {};  // rising
  std::vector<Worker> workers = {};         // by id
};
Task<QueueStats> queue_stats(Client& client, const Queue& queue);

struct QueueKeys {
  std::vector<std::pair<std::string, std::int64_t>> keys =
      {};  // up to ten, with the most unfinished jobs first
  bool is_estimate = false;
};
Task<QueueKeys> queue_keys(Client& client, const Queue& queue);

}  // namespace kontiki::kafka_client
