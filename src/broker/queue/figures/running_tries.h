// RunningTries: the start and the job's name of the tries that a leader has handed out. Neighbours of one take and one
// name share an entry. An entry outlives its try, since a late verdict may still come. Pure; part of the TryMeter.
//
// Bounded: sweep() drops the entries without a lock when their number has doubled. Beyond kRunsMax, tries get none.
#pragma once

#include "model/ids.h"
#include "share/window.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

namespace kontiki::broker {

class RunningTries {
 public:
  static constexpr std::size_t kRunsMax = 65'536;
  struct Run {
    Offset last;
    std::int64_t started_ms = 0;  // steady
    std::string name = {};        // empty: it has none, or it was not read
  };

  void begin(Offset first, Run run);  // replaces earlier tries of these jobs
  const Run* find(Offset job) const;  // null: it has no entry
  void sweep(const share::Window& window);

 private:
  static constexpr std::size_t kSpareRuns = 32;
  void split(Offset at);

  std::map<Offset, Run> runs_;  // By their first offset. Invariant: no two overlap.
  std::size_t begun_ = 0;       // since the last sweep
  std::size_t kept_ = 0;        // by it
};

}  // namespace kontiki::broker
