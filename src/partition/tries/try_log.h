// TryLog: the tries of the jobs in one partition of a queue. Each replica's host works them out from the commands that it
// applies, and saves them with the snapshot. No decision rests on them, so replicas may forget different parts. A value.
// Design: docs/design/jobs.md.
#pragma once

#include "base/bytes_io.h"
#include "model/ids.h"
#include "model/job_history.h"
#include "partition/command.h"
#include "partition/tries/histories.h"
#include "partition/tries/run_times.h"
#include "share/groups.h"

#include <cstdint>
#include <map>
#include <span>
#include <string>

namespace kontiki::partition {

// All times are in ms since 1970.
class TryLog {
 public:
  // Comes before note(). The queue's own group has the name of the queue.
  void prepare(const std::string& queue, std::int64_t now_ms);
  // `groups` and `notes` do not have the command yet.
  void note(const Command& command, const share::Groups& groups, const share::JobNotes& notes);

  // Returns -1 unless the job runs.
  std::int64_t started_ms(Offset job) const;
  // The result has each of the jobs. `window` is the applied one of the queue's own group.
  std::map<Offset, JobHistory> find(std::span<const Offset> jobs, const share::Window& window) const;
  bool is_empty() const { return running_.empty() && histories_.is_empty() && run_times_.bytes() == 0; }

  // The owner may let these two forget.
  Histories& histories() { return histories_; }
  const Histories& histories() const { return histories_; }
  RunTimes& run_times() { return run_times_; }
  const RunTimes& run_times() const { return run_times_; }

  void write(ByteWriter& out) const;
  // Returns false, and leaves any value, for bytes that write() does not make.
  bool read(ByteReader& in);

 private:
  struct Fields;
  struct Step;
  // A NoteJobs announces the error and the drop just before the change that ends the try.
  struct Running {
    Offset last;
    JobTry current = {};
    bool is_dropped = false;
  };
  using RunningJobs = std::map<Offset, Running>;

  const Running* running(Offset job) const;
  // Splits the ranges at both ends, and returns the first range from `first` on.
  RunningJobs::iterator isolate(Offset first, Offset last);
  void announce(const share::NoteJobs& note);
  void follow(const Step& step);
  void begin_tries(const Step& step, const share::Part& part);
  void resume_lost_tries(Offset first, Offset last);
  void end_tries(const Step& step, const share::Part& part);
  void keep(Offset first, Offset last, const JobTry& ended, std::int64_t at_ms);

  std::string queue_;
  std::int64_t now_ms_ = 0;

  // The key is the first offset. The locks bound the ranges. Invariant: no two overlap.
  RunningJobs running_;
  Histories histories_;
  RunTimes run_times_;
};

}  // namespace kontiki::partition
