// Judges the log of a queue with queue.unique.until whose jobs were added with tokens. Pure.
#pragma once

#include "sim/check/replay.h"

#include <cstdint>
#include <string>
#include <vector>

namespace kontiki::sim {

struct AddedJobs {
  struct Answer {
    std::string id;     // empty: none
    std::string token;  // also the job's value
    std::int64_t offset = -1;
    bool is_repeat = false;
    bool is_late = false;  // so long after the first try that the token may have expired
  };
  bool frees_at_start = false;
  std::vector<Answer> answers = {};
};

// Each token is stored once, no job is stored while its id is taken, and each answer names the right job. A wrong clock
// may end a token early. Returns an empty text, or the mistake.
std::string judge_added_jobs(const FoundLog& log, const AddedJobs& added, bool are_clocks_right);

}  // namespace kontiki::sim
