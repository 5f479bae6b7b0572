// JobAdmin: an operator cancels, runs or releases single jobs, and a restore sets their tries and back-offs.
// See docs/design/jobs.md.
//
// A part of the ShareHost.
#pragma once

#include "broker/queue/sharing/group_starts.h"
#include "broker/queue/sharing/index_upkeep.h"
#include "broker/queue/sharing/share_part.h"
#include "broker/queue/steps/step_keeper.h"
#include "partition/command.h"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace kontiki::broker {

class JobAdmin : SharePart {
 public:
  JobAdmin(const SharePart& base, Revocations& revocations, JobJournal& journal, Locks& locks,
           GroupStarts& starts, IndexUpkeep& index_upkeep, StepKeeper& steps)
      : SharePart(base),
        revocations_(revocations),
        journal_(journal),
        locks_(locks),
        starts_(starts),
        index_upkeep_(index_upkeep),
        steps_(steps) {}

  struct Request {
    bool cancels = false;  // otherwise it runs them now
    std::int64_t token = 0;
    std::vector<Offset> jobs = {};  // rising; each offset holds a job of the queue's own group
    bool releases = false;          // in place of a run
    // A cancellation leaves the jobs that any group has locked.
    bool spares_locked = false;
    // A run also releases the jobs that wait for a batch.
    bool runs_followers = false;
    // A run also ends the waits of jobs in their steps.
    bool ends_waits = false;
    bool spares_signals = false;  // but not those that wait for a signal
  };
  // `done` runs after the commit, with the number of jobs that have changed. REQUEST_TIMED_OUT: call again.
  // POLICY_VIOLATION: the windows have no room for further gaps.
  using SteeredDone = std::move_only_function<void(kafka::ErrorCode, std::size_t)>;
  void steer(Request job_admin, SteeredDone done);
  bool is_locked(Offset job) const;  // in any group

  // job_admin_delayed.cc
  // Whether one of these jobs has not been delivered to the queue's own group.
  bool has_delayed(const std::vector<Offset>& jobs) const;
  // Whether a cancellation with this token is not committed yet. None: any.
  bool is_cancelling(std::optional<std::int64_t> token) const;
  // Cancels the waiting records, and those of the jobs that has_delayed() means. See Queues::cancel_waiting(). False if
  // nothing was proposed.
  bool cancel_jobs(partition::CancelRecords cancel, const std::vector<Offset>& jobs,
                   std::move_only_function<void(kafka::ErrorCode, std::size_t)> done);
  // For a restore. The parts are finished, available or backing off, and replace the state of jobs that nobody holds.
  // Each job of `ranks` has a part of its own. REQUEST_TIMED_OUT: call again.
  static constexpr std::size_t kSetPartsMax = 4096;
  void set_jobs(const std::string& group, std::vector<share::Part> parts, ShareCommitted done,
                std::map<Offset, share::Rank> ranks = {});
  // Adds the rank by which the job is due. The index has read the job, and it is not parked.
  void end_delay(share::Change& change, Offset job) const;

 private:
  void end_restored_delays(
      share::Change& change) const;  // of jobs that were delivered or run before their backup
  share::NoteJobs cancellation_of(const std::vector<Offset>& jobs) const;
  share::NoteJobs run_of(const std::vector<Offset>& jobs, bool runs_followers) const;
  share::NoteJobs release_of(const std::vector<Offset>& jobs) const;
  // Ends the sleeps and the waits for signals of the jobs that a run makes ready. Returns false if it is too early for that.
  bool end_waits(const std::vector<share::Part>& run);
  void propose_steering(const share::NoteJobs& note, bool releases, SteeredDone done);

  Revocations& revocations_;
  JobJournal& journal_;
  Locks& locks_;
  GroupStarts& starts_;
  IndexUpkeep& index_upkeep_;
  StepKeeper& steps_;
  std::multiset<std::int64_t> cancelling_;  // tokens; bounded by the proposed commands
};

}  // namespace kontiki::broker
