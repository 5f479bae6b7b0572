// JobRuns: the members of all batches in a queue, or their followers, as runs of neighbouring jobs with one state.
// A plain value; part of JobBatches. See docs/design/jobs.md.
#pragma once

#include "base/bytes_io.h"
#include "model/ids.h"
#include "model/job_batch_headers.h"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

namespace kontiki::partition {

// A newer batch has a higher number.
using JobBatchNumber = StrongId<struct BatchNumberTag, std::int64_t>;

struct RunState {
  JobBatchNumber batch{0};
  // The log had this end when a redriven or merged job had taken the place of these. It is 0 if none has.
  Offset replaced_at{0};
  When when = When::kAccepted;
  // The queue's own group has not ended the jobs.
  bool is_open = true;
  // This is the outcome. Open jobs have the outcome that counts if no worker of this cluster ends them.
  bool has_failed = false;
  // The jobs are open followers that nothing has released yet.
  bool waits = false;
  // A member that has returned lies so many offsets behind its first add. It is 0 for any other job, and below level 12.
  std::int64_t moved_by = 0;

  bool is_accepted() const { return !is_open && !has_failed && replaced_at == Offset(0); }
  friend bool operator==(const RunState&, const RunState&) = default;
};

struct JobRun {
  Offset first{0};
  Offset last{0};
  RunState state = {};
  friend bool operator==(const JobRun&, const JobRun&) = default;
};

// The counts of jobs. A job that has ended and was replaced is in none of them.
struct RunTally {
  std::int64_t open = 0;
  std::int64_t succeeded = 0;
  std::int64_t failed = 0;
  // This is a part of `open`.
  std::int64_t waiting = 0;
  std::int64_t runs = 0;
  friend bool operator==(const RunTally&, const RunTally&) = default;
};

class JobRuns {
 public:
  const RunTally& tally() const { return all_; }
  RunTally tally_of(JobBatchNumber batch) const;
  std::optional<RunState> state_of(Offset job) const;
  // These four give the first run that has an offset from `from` on, without the offsets below it.
  std::optional<JobRun> next(Offset from) const;
  std::optional<JobRun> next_of(JobBatchNumber batch, Offset from) const;
  std::optional<JobRun> next_waiting_of(JobBatchNumber batch, Offset from) const;
  std::optional<JobRun> next_returned_of(JobBatchNumber batch, Offset from) const;
  bool has_returned() const { return !returned_places_.empty(); }

  // The run replaces whatever its offsets had.
  void put(const JobRun& run);
  // Calls `change` for each run, as far as it lies from `first` to `last`.
  void edit(Offset first, Offset last, const std::function<void(RunState&)>& change);
  void erase(Offset first, Offset last);
  void erase_batch(JobBatchNumber batch);
  // Returns the batches whose runs have changed since the last call.
  std::set<JobBatchNumber> take_touched() { return std::exchange(touched_, {}); }

  void write(ByteWriter& out) const;
  // Returns false, and leaves an unspecified value, for bytes that write() does not make.
  bool read(ByteReader& in);
  friend bool operator==(const JobRuns& a, const JobRuns& b) { return a.runs_ == b.runs_; }

  // Names the first invariant that does not hold. It is empty if all do.
  std::string broken_invariant() const;

 private:
  using Runs = std::map<Offset, JobRun>;
  using Places = std::set<std::pair<JobBatchNumber, Offset>>;

  std::optional<JobRun> next_in(const Places& places, JobBatchNumber batch, Offset from) const;
  void add(const JobRun& run);
  void remove(Runs::iterator at);
  void count(const JobRun& run, std::int64_t sign);

  // The key is the last offset. Invariant: no two overlap, and no two neighbours could be one.
  Runs runs_;

  // The further members are derived. A place has the last offset of its run.
  Places places_;
  Places waiting_places_;
  Places returned_places_;
  std::map<JobBatchNumber, RunTally> tallies_;
  RunTally all_;
  std::set<JobBatchNumber> touched_;
};

}  // namespace kontiki::partition
