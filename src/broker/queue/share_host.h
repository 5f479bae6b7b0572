// ShareHost: the work of a partition's leader for its share groups. It owns the parts in the folder `sharing`, gives them the
// partition's events, and leads a request through them. Every change is a command in the partition's log, and answers leave
// when it is applied. See docs/design/queues.md.
//
// Owned by Queues, for as long as this broker leads and somebody shares the partition. Used only on the partition's shard.
#pragma once

#include "broker/queue/children/call_checks.h"
#include "broker/queue/children/call_keeper.h"
#include "broker/queue/children/call_requests.h"
#include "broker/queue/children/child_reports.h"
#include "broker/queue/sharing/deleted_jobs.h"
#include "broker/queue/sharing/followers.h"
#include "broker/queue/sharing/job_admin.h"
#include "broker/queue/sharing/letters.h"
#include "broker/queue/sharing/members.h"
#include "broker/queue/sharing/rulings.h"
#include "broker/queue/steps/step_requests.h"
#include "share/standing.h"

#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace kontiki::broker {

class ShareHost {
 public:
  ShareHost(ShardContext& shard, PartitionHost& host);
  ~ShareHost();  // whoever waits is told that this broker does not lead
  ShareHost(const ShareHost&) = delete;
  ShareHost& operator=(const ShareHost&) = delete;

  // While the replica takes no more entries, acknowledgements wait here, and nothing is acquired.
  ShareDecision serve(const ShareRequest& request, ShareDone done);
  ShareDecision take(const ShareRequest& request, ShareDone done);  // like serve(), without a session
  void rule(std::string group, share::Verdicts verdicts, RuledDone done);
  void reset(const std::string& group, std::optional<Offset> start, ShareCommitted done);

  // These have the proposed changes. An answer that shows them waits for when_committed().
  const share::Window* window(std::string_view group) const { return log_.window(group); }
  const share::JobIndex* index(std::string_view group) const { return log_.index(group); }
  share::Backlog backlog(const std::string& group);
  share::JobView view_of(const std::string& group) const;    // valid until the next change
  void refine(Offset job, share::Standing& standing) const;  // adds what a view does not have
  void when_committed(ShareCommitted done);

  bool has_waiting_deletion() const { return log_.has_waiting_deletion(); }
  void keep_verdicts(std::size_t ranges) { log_.leader().keep_verdicts(ranges); }
  std::string broken_invariant() const { return log_.leader().broken_invariant(); }

  const Revocations& revocations() const { return revocations_; }
  const JobJournal& journal() const { return journal_; }
  const Locks& locks() const { return locks_; }
  DeletedJobs& deleted() { return deleted_; }
  Letters& letters() { return letters_; }
  GroupStarts& starts() { return starts_; }
  IndexUpkeep& index_upkeep() { return index_upkeep_; }
  QueueLimits& limits() { return limits_; }
  Members& members() { return members_; }
  JobAdmin& job_admin() { return job_admin_; }
  StepKeeper& steps() { return steps_; }
  StepRequests& step_requests() { return step_requests_; }
  CallRequests& call_requests() { return call_requests_; }
  CallKeeper& calls() { return calls_; }
  ChildReports& child_reports() { return child_reports_; }

  // See QueueEvents.
  void appended(const Slice& batch);
  bool applied(const EntryHeader& header);
  void changed();
  void upkeep();
  void note_deleted();

 private:
  ShareDecision decide(const ShareRequest& request, ShareDone done);
  void made_anew();

  // Each part uses only parts above it.
  ShareLog log_;
  SharePart base_;
  Revocations revocations_{base_};
  JobJournal journal_{base_, revocations_};
  Locks locks_{base_, revocations_, journal_};
  DeletedJobs deleted_{base_, locks_};
  Letters letters_{base_, locks_};
  GroupStarts starts_{base_};
  IndexUpkeep index_upkeep_{base_, locks_};
  QueueLimits limits_{base_, index_upkeep_.indexes(), journal_};
  TriesReader tries_{base_};
  Acquirer acquirer_{base_, journal_, locks_, starts_, index_upkeep_, limits_, tries_};
  Members members_{base_, locks_, acquirer_};
  StepKeeper steps_{base_, revocations_};
  Rulings rulings_{base_, revocations_, journal_, locks_, index_upkeep_.parking(), limits_, tries_, steps_};
  JobAdmin job_admin_{base_, revocations_, journal_, locks_, starts_, index_upkeep_, steps_};
  Followers followers_{base_, journal_, locks_, starts_, index_upkeep_, job_admin_};
  StepWaker step_waker_{base_, locks_, index_upkeep_.parking()};
  StepRequests step_requests_{base_, revocations_, steps_, rulings_, step_waker_};
  CallRequests call_requests_{base_, steps_, step_requests_};
  CallKeeper calls_{base_, steps_, step_waker_};
  CallChecks call_checks_{base_, steps_};
  ChildReports child_reports_{base_, steps_, job_admin_};
};

}  // namespace kontiki::broker
