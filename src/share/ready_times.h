// ReadyTimes: since when jobs of one group are available again, after a try, a back-off or an operator's "run now". The
// record of such a job does not tell how long it has been ready. Pure; part of Leader. Times are steady ms.
//
// Bounded: parked jobs have no time. Beyond kExactRunsMax runs, a new run joins its neighbours and takes their earliest
// time, so further runs grow only with the ranges of the window.
#pragma once

#include "share/change.h"
#include "share/window.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

namespace kontiki::share {

class ReadyTimes {
 public:
  static constexpr std::size_t kExactRunsMax = 4096;
  struct Run {
    Offset last;
    std::int64_t since_ms = 0;
  };

  ReadyTimes() = default;
  ReadyTimes(const Window& window, std::int64_t now_ms);  // a new leader counts from its start

  void apply(const Window& window, const Change& change,
             std::int64_t now_ms);                             // the window lacks the change yet
  const std::map<Offset, Run>& runs() const { return runs_; }  // by their first offset
  std::optional<Run> run_of(Offset job) const;
  std::string broken_invariant(const Window& window) const;  // empty if all hold

 private:
  void insert(Offset first, Run run);
  void erase(Offset first, Offset last);

  std::map<Offset, Run> runs_;  // Invariant: no two overlap, and their jobs are available.
};

}  // namespace kontiki::share
