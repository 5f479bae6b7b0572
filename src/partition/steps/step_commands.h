// The command of a partition's log that saves steps. A value.
// Design: docs/design/steps.md. Encoding: docs/format/steps.md.
#pragma once

#include "base/bytes_io.h"
#include "model/ids.h"
#include "model/job_step.h"

#include <cstdint>
#include <string>
#include <vector>

namespace kontiki::partition {

// The state keeps only the index of this entry, and the values are read from the log. An entry belongs to one job, so
// that it can leave the disk with that job. A finished job gets no steps.
struct SaveSteps {
  // This is the queue's own group.
  std::string group = {};
  // The job's record may follow in the same term.
  Offset job{0};
  // Each adds a step, or replaces an open one, an error or the cursor. Any other step stays. No two have the same key.
  JobSteps steps = {};
  // The next give-back of the job lets it wait for these.
  std::vector<StepKey> awaited = {};
  // The job's verdict has named these as failed.
  std::vector<StepKey> failed = {};
  // An operator ends these sleeps and waits for signals before their time, if they are open.
  std::vector<StepKey> ended = {};
  // The job stops waiting, although none of its waits has ended.
  bool wakes = false;
  // The job had at least so many steps. If it has fewer, a recovery has left a hole in place of their entries.
  std::uint16_t earlier_steps = 0;
  friend bool operator==(const SaveSteps&, const SaveSteps&) = default;
};

void write(ByteWriter& out, const SaveSteps& save);
// Returns false on bytes that write() does not make.
bool read(ByteReader& in, SaveSteps& save);

}  // namespace kontiki::partition
