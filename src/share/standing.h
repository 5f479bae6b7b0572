// The state of single jobs as people see it, and the offsets of the jobs in one state. These functions change nothing.
// Their work grows with the result and with the jobs in memory, and not with those that are parked.
#pragma once

#include "share/index/job_index.h"
#include "share/job_notes.h"
#include "share/window.h"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::share {

enum class JobState : std::int8_t { kReady, kLocked, kWaiting, kDead, kFinished };  // as in ListJobs
// These are also as in ListJobs. A job that waits in a step is backing off here, and the broker tells the last three apart.
enum class Why : std::int8_t {
  kNone,
  kDelay,
  kBackOff,
  kKey,
  kKeyLimit,
  kTransaction,
  kBatch,
  kSleep,
  kSignal,
  kChildren
};

struct Standing {
  JobState state = JobState::kReady;
  Why why = Why::kNone;
  std::int16_t deliveries = 0;  // -1: forgotten
  std::int64_t due_ms = -1;     // since 1970; of a delay or a back-off
  std::string worker = {};      // that holds it
  std::int64_t lock_ends_ms = -1;
  std::string error = {};
  std::optional<JobNotes::End> end = {};  // of a finished job, unless that is forgotten
  bool has_dropped_result = false;        // its end is then kAccepted
};

// The reason of a job that waits for this time.
inline Why why_of(Wait wait, std::int64_t due_ms) {
  return wait == Wait::kBackOff ? Why::kBackOff : due_ms == kEndlessMs ? Why::kBatch : Why::kDelay;
}

// Which of the jobs with Wait::kKey really wait. The others need only a worker.
enum class KeyWaits : std::uint8_t { kNone, kSome, kAll };

// One group in one partition, at one moment.
struct JobView {
  const Window& window;
  const JobIndex* index;  // null: every available job is ready
  const JobNotes& notes;
  KeyWaits key_waits = KeyWaits::kNone;
  Now now = {};
  Offset start{0};       // of the log
  Offset stable_end{0};  // the first open transaction
  Offset end{0};
};

Standing standing_of(const JobView& view, Offset job);  // that is not parked
Standing standing_of(const JobView& view, const Page& page, const Row& row);
bool may_have(const JobView& view, const Page& page, JobState state);
bool has_only(const JobView& view, const Page& page, JobState state);

// The first `count` offsets from `from` to before `below` that are in this state and not parked. Of dead jobs these are the ones whose
// letters are not planned yet. Some offsets may hold no job. `state` is not kFinished.
std::vector<Offset> first_in_memory(const JobView& view, JobState state, Offset from, Offset below,
                                    std::size_t count);
// The last `count` finished offsets below `below`, the highest first, without dead jobs.
std::vector<Offset> last_finished(const JobView& view, Offset below, std::size_t count);
// The first offset from this one on that is not finished. It may be parked, or lie beyond the window.
Offset next_unfinished(const Window& window, Offset from);

}  // namespace kontiki::share
