// CallRequests: opens the call of a worker that holds the parent, and tells it which children it has to add.
// See docs/design/steps.md.
//
// A part of the ShareHost.
#pragma once

#include "broker/queue/sharing/share_part.h"
#include "broker/queue/steps/step_keeper.h"
#include "broker/queue/steps/step_requests.h"
#include "kafka/messages/job_calls.h"
#include "partition/children/child_commands.h"

#include <cstdint>
#include <functional>
#include <optional>

namespace kontiki::broker {

class CallRequests : SharePart {
 public:
  CallRequests(const SharePart& base, StepKeeper& keeper, StepRequests& step_requests)
      : SharePart(base), keeper_(keeper), step_requests_(step_requests) {}

  // The request's fields are within their bounds.
  using Called = std::move_only_function<void(kafka::CallChildrenResponse)>;
  void call(kafka::CallChildrenRequest request, std::int64_t deadline_us, Called done);

 private:
  void call_now(kafka::CallChildrenRequest request, const ReadSteps& read, std::int64_t deadline_us,
                Called done);
  // The children of the request have the order of the saved step.
  void call_in_order(const kafka::CallChildrenRequest& request, JobStep step, bool is_new, Called done);
  void refuse_as_a_save(const kafka::CallChildrenRequest& request, std::int64_t deadline_us, Called done);
  // These two complete the new call, or tell why it cannot be opened.
  std::optional<StepRefusal> place_in_pipeline(const kafka::CallChildrenRequest& request,
                                               partition::Call& call) const;
  std::optional<StepRefusal> lack_of_room(const partition::Call& call, JobStep step) const;
  void open(partition::Call call, JobStep step, bool saves_step, Called done);
  // It commits the step if there is one to save, and opens no call.
  void answer_with_step(Offset job, JobStep step, bool saves_step, Called done);
  // It answers by the applied state. `asked` has the queues of the request.
  kafka::CallChildrenResponse answer_for(const partition::Call& asked, JobStep step) const;

  StepKeeper& keeper_;
  StepRequests& step_requests_;
};

}  // namespace kontiki::broker
