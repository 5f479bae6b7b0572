// Which endings a leader announces so that a job whose result was dropped does not look like one that has returned null.
// Pure. See docs/design/jobs.md.
#pragma once

#include "share/job_notes.h"
#include "share/verdict.h"

#include <span>
#include <vector>

namespace kontiki::share {

// `verdicts` are acceptances, with a ruling for each record. `notes` are the applied ones, and no job from `window_end` on
// was ever handed out. The result is empty if the notes are right already.
//
// Most handlers return a value always or never. So after a run of dropped results it marks the next jobs in advance, and
// their acceptances need no further command.
std::vector<JobNotes::Ending> endings_for_results(const JobNotes& notes, Offset window_end,
                                                  const Verdicts& verdicts, std::span<const Ruling> rulings,
                                                  bool keeps_results);

}  // namespace kontiki::share
