// JobJournal: notes the errors and ends of the jobs of a queue's own group in the log, and keeps the figures of the last minute.
//
// A part of the ShareHost.
#pragma once

#include "broker/queue/job_stats.h"
#include "broker/queue/sharing/revocations.h"
#include "broker/queue/sharing/share_part.h"
#include "broker/queue/sharing/try_meter.h"
#include "share/job_notes.h"

#include <string>
#include <string_view>
#include <vector>

namespace kontiki::broker {

class JobJournal : SharePart {
 public:
  JobJournal(const SharePart& base, Revocations& revocations) : SharePart(base), revocations_(revocations) {}

  const JobStats& stats() const { return stats_; }
  bool has_workers() const;
  JobTotals recent_tries() const { return stats_.recent(now_ms()).tries; }
  share::NoteJobs new_note() const;
  bool notes_errors_of(std::string_view group) const;

  // Each comes before its change is staged.
  void announce(const share::Change& change);
  void count_tries(const ShareRequest& request);  // whose acknowledgements are valid
  void note_verdicts(const std::string& group, const share::Verdicts& verdicts, share::Ruled& ruled);
  void note_lost_locks(const std::string& group, const std::vector<share::Part>& parts,
                       std::string_view event);
  void note_asked(const std::string& group, std::string_view member = {});
  void time_tries(const std::string& group, ShareAnswer& answer);

  // Both mark the outcomes of jobs as unknown.
  void note_skipped(const std::string& group, Offset start);  // before the group begins anew there
  void finish_unseen(share::Change& change);  // may take the finished parts out, and propose them

 private:
  bool notes_unseen_ends(std::string_view group) const;
  bool is_own(std::string_view group) const;
  void propose_note(const share::NoteJobs& note);

  Revocations& revocations_;
  JobStats stats_{now_ms()};
  TryMeter meter_{*this, stats_};
  bool has_begun_notes_ = false;
};

}  // namespace kontiki::broker
