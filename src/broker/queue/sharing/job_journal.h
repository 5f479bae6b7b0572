// JobJournal: notes the errors and ends of the jobs of a queue's own group in the log. For that group and for each
// subscription it keeps the workers and the figures of the last minute.
//
// A part of the ShareHost.
#pragma once

#include "broker/queue/job_stats.h"
#include "broker/queue/sharing/revocations.h"
#include "broker/queue/sharing/share_part.h"
#include "broker/queue/sharing/try_meter.h"
#include "share/job_notes.h"
#include "share/spare_try.h"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace kontiki::broker {

class JobJournal : SharePart {
 public:
  JobJournal(const SharePart& base, Revocations& revocations);

  // These three are for a queue's own group, and for a subscription.
  JobStats::Recent recent(std::string_view group) const;
  bool has_workers(std::string_view group) const;
  // The result has the number of locked jobs of each worker.
  std::map<std::string, std::int64_t> workers_of(std::string_view group) const;
  bool is_subscription(const std::string& group) const;
  // The time since the last take of a subscription, or -1.
  std::int64_t idle_ms(std::string_view group) const;
  // The result is null if the group has no spare tries now. It is valid until the next call.
  share::MayBeLost lost_tries_of(const std::string& group);
  // The group is deleted, or begins anew.
  void forget(const std::string& group) { subscriptions_.erase(group); }
  share::NoteJobs new_note() const;

  // Each comes before its change is staged.
  void announce(const share::Change& change);
  void count_tries(const ShareRequest& request);  // whose acknowledgements are valid
  void note_verdicts(const std::string& group, const share::Verdicts& verdicts, share::Ruled& ruled);
  void note_lost_locks(const std::string& group, const std::vector<share::Part>& parts,
                       std::string_view event);
  void note_asked(const std::string& group, std::string_view member = {}, const Taker& taker = {});
  void time_tries(const std::string& group, ShareAnswer& answer);

  // Both mark the outcomes of jobs as unknown.
  void note_skipped(const std::string& group, Offset start);  // before the group begins anew there
  void finish_unseen(share::Change& change);  // may take the finished parts out, and propose them

 private:
  struct Activity {
    Activity(const SharePart& base, std::string group)
        : stats(base.now_ms()), meter(base, std::move(group), stats) {}
    JobStats stats;
    TryMeter meter;
    // Only a subscription has these two.
    share::ReportedFailures failures;
    std::optional<std::int64_t> taken_ms;
  };

  // Both give null for any other group than a queue's own and a subscription.
  Activity* activity_of(const std::string& group);
  const Activity* known_activity_of(std::string_view group) const;
  bool notes_unseen_ends(std::string_view group) const;
  void note_dropped_results(const std::string& group, const share::Verdicts& verdicts,
                            const share::Ruled& ruled);
  bool is_own(std::string_view group) const;
  void propose_note(const share::NoteJobs& note);

  Revocations& revocations_;
  Activity own_;
  // The groups that hold the topic bound them.
  std::map<std::string, Activity, std::less<>> subscriptions_;
  bool has_begun_notes_ = false;
};

}  // namespace kontiki::broker
