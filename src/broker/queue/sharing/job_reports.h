// JobReports: the results and the progress that come with the verdicts of a queue's own group. It bounds the results that
// wait for their topic. See docs/design/jobs.md.
//
// A part of the ShareHost.
#pragma once

#include "broker/queue/sharing/share_part.h"

#include <cstddef>
#include <optional>
#include <string>

namespace kontiki::broker {

class JobReports : SharePart {
 public:
  explicit JobReports(const SharePart& base) : SharePart(base) {}

  // A worker sends no result for a job that it has taken before the queue kept results. The returned copy has an error in
  // place of each such null. None: the verdicts need no change.
  std::optional<share::Verdicts> with_missed_results(const std::string& group,
                                                     const share::Verdicts& verdicts) const;

  // Adds the date of the results, if the group keeps those.
  share::Settings dated(const std::string& group, share::Settings settings) const;
  // Comes before the ruling, and may set lacks_room. False: too many results wait, so the worker must ask again.
  bool admit(const std::string& group, const share::Verdicts& verdicts, share::Settings& settings);
  void note_progress(const std::string& group, const share::Verdicts& verdicts, const share::Ruled& ruled);

 private:
  void keep_locks(const std::string& group, const share::Window& window, const share::Verdicts& verdicts);

  std::size_t reserve_bytes_ = 0;  // of the results that have come since a disk is nearly full
};

}  // namespace kontiki::broker
