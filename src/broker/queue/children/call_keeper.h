// CallKeeper: commits the ends that the children's leaders report, and gives a call's step its value when all children
// have ended or its time is over. It finds those calls in the applied state, so a new leader misses none.
// See docs/design/steps.md.
//
// A part of the ShareHost.
#pragma once

#include "broker/queue/children/call_outcomes.h"
#include "broker/queue/children/child_calls.h"
#include "broker/queue/sharing/share_part.h"
#include "broker/queue/steps/step_keeper.h"
#include "broker/queue/steps/step_waker.h"

#include <set>
#include <vector>

namespace kontiki::broker {

class CallKeeper : SharePart {
 public:
  // Beyond this, the words of calls move into their steps. At twice as much, reports have to wait.
  static constexpr std::size_t kWordBytesMax = 8u << 20;

  CallKeeper(const SharePart& base, StepKeeper& keeper, StepWaker& waker);

  // The log or the topic's settings have changed.
  void changed();
  void take_report(ReportChildrenCall report, CallDone<ReportChildrenCall> done);
  // Requires a confirmed lead.
  void tell_steps(ResumeChildrenCall resume, CallDone<ResumeChildrenCall> done);

 private:
  void work();
  // The log has `proposed`, the last ends of the call, but they may not be applied yet.
  void begin_saving(const CallId& id, std::vector<partition::ChildEnds::End> proposed = {});
  void close_completed(partition::EndChildren proposed);
  void save(const partition::Call& call, const ReadSteps& read);
  OutcomeRoom room_for(const partition::Call& call, const JobSteps& read) const;
  ShareCommitted ending_of_save(const CallId& id);

  StepKeeper& keeper_;
  StepWaker& waker_;
  // The steps of these calls are being written. kSavedCallsAtOnce bounds them.
  std::set<CallId> saving_;
  Timer timer_;
};

}  // namespace kontiki::broker
