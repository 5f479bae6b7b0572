// Histories: the ended tries of the jobs that were not accepted at once. A value, part of a TryLog.
#pragma once

#include "base/bytes_io.h"
#include "model/ids.h"
#include "model/job_history.h"
#include "share/offset_set.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <tuple>

namespace kontiki::partition {

class Histories {
 public:
  // Beyond this size, it shrinks. Each snapshot copies the histories.
  static constexpr std::size_t kBytesMax = 16u << 20;

  // A job that is not here has no tries. Its history is incomplete if it was dropped.
  JobHistory of(Offset job) const;
  // Returns the first job from this offset on, or share::kOffsetMax.
  Offset next(Offset from) const;
  bool is_empty() const { return jobs_.empty() && dropped_.empty(); }

  void add(Offset job, JobTry ended, std::int64_t at_ms);
  // Removes and returns the job's last try, if that was lost.
  std::optional<JobTry> take_lost(Offset job);
  void finish(Offset first, Offset last, std::int64_t at_ms);

  std::size_t bytes() const { return bytes_; }
  // Drops finished jobs first, and then those whose last try is oldest.
  void shrink_to(std::size_t bytes);
  // Drops the jobs below `start`, and those that have finished before `ms`. Returns true if one had an error.
  bool expire(Offset start, std::int64_t ms);

  void write(ByteWriter& out) const;
  // Returns false, and leaves any value, for bytes that write() does not make.
  bool read(ByteReader& in);

 private:
  struct Fields;
  struct Job {
    JobHistory history = {};
    bool is_unfinished = true;
    std::int64_t changed_ms = 0;
  };
  using At = std::map<Offset, Job>::iterator;
  void count(At job);
  void uncount(At job);
  void drop(At job);

  std::map<Offset, Job> jobs_;
  // It has each dropped job. When it has too many runs, it also gets the jobs between the lowest two.
  share::OffsetSet dropped_;

  // Invariant: these two count each of jobs_ once.
  std::set<std::tuple<bool, std::int64_t, Offset>> drop_order_;
  std::size_t bytes_ = 0;
};

}  // namespace kontiki::partition
