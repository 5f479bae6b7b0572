// The spare try: a last try that is lost with its worker does not count, unless the try before was lost too. Another job
// may have crashed that worker. Pure. See docs/design/libraries.md.
#pragma once

#include "share/change.h"
#include "share/job_notes.h"
#include "share/settings.h"
#include "share/window.h"

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string_view>
#include <vector>

namespace kontiki::share {

// A lost try is stored as an error that ends with these words. Released brokers and libraries read them, so they must stay.
inline constexpr std::string_view kLostTryEnd = "without a verdict";

// Whether the last try of a job may have ended without a verdict. That holds for each try that is forgotten.
using MayBeLost = std::function<bool(Offset)>;
// The result refers to the notes.
MayBeLost lost_by_notes(const JobNotes& notes);

// The events of a subscription whose last try has ended with a failure that its worker reported. A subscription has no
// JobNotes, so only the leader knows them.
class ReportedFailures {
 public:
  // Beyond JobNotes::kErrorsMax, the lowest ones are forgotten.
  void add(Offset first, Offset last);
  void remove(Offset first, Offset last);
  // The result refers to this object.
  MayBeLost may_be_lost() const;

 private:
  std::set<Offset> events_;
};

// Returns the suspects among `acquired`: jobs in a last try whose previous try may have been lost. Their offsets rise as
// in `acquired`. None: no job is in a last try that follows another one.
std::optional<std::vector<std::int64_t>> suspects_among(const std::vector<Part>& acquired,
                                                        const MayBeLost& may_be_lost, std::int32_t tries);

// `parts` end locks of the window, and come from expire(). In the result, each job with a spare try waits for its last try
// again. The caller must note the lost tries, or the same job is spared for ever.
std::vector<Part> with_spare_tries(const std::vector<Part>& parts, const Window& window,
                                   const MayBeLost& may_be_lost, const Settings& settings);

}  // namespace kontiki::share
