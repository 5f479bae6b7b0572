// StepRequests decides what a worker saves under its lock, and whether a job gets a signal. See docs/design/steps.md.
//
// The ShareHost owns it.
#pragma once

#include "broker/queue/sharing/rulings.h"
#include "broker/queue/sharing/share_part.h"
#include "broker/queue/steps/step_keeper.h"
#include "broker/queue/steps/step_waker.h"
#include "kafka/messages/job_steps.h"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::broker {

class StepRequests : SharePart {
 public:
  StepRequests(const SharePart& base, const Revocations& revocations, StepKeeper& keeper, Rulings& rulings,
               StepWaker& waker)
      : SharePart(base), revocations_(revocations), keeper_(keeper), rulings_(rulings), waker_(waker) {}

  // The caller has checked the bounds of all fields, for both requests.
  using Saved = std::move_only_function<void(kafka::SaveStepsResponse)>;
  void save(kafka::SaveStepsRequest request, std::int64_t deadline_us, Saved done);
  // The caller has found a job of the queue at this offset.
  using Signalled = std::move_only_function<void(kafka::SignalJobResponse)>;
  void signal(Offset job, std::string name, Slice value, std::int64_t deadline_us, Signalled done);

 private:
  struct Saving {
    // The leader commits these steps for the request.
    JobSteps written = {};
    // The answer has these steps. A request to wait awaits them.
    JobSteps told = {};
  };

  void save_now(const kafka::SaveStepsRequest& request, ReadSteps read, Saved done);
  Result<Saving, StepRefusal> plan_saving(const kafka::SaveStepsRequest& request, JobSteps stored) const;
  Result<JobStep, StepRefusal> new_step(const kafka::SaveStepsRequest::Step& sent) const;
  // This function ends the waits whose time is over, moves them behind the other steps, and returns them.
  JobSteps end_due_waits(JobSteps& steps) const;
  // The result is none unless the step is a call that finds no room. The job then asks again after so many ms.
  std::optional<std::int64_t> postponement_of(Offset job, const JobStep& step) const;
  void give_back(const JobDelivery& delivery, Saving saving, Saved done);
  void refuse_without_lock(const JobDelivery& delivery, bool waits, Saved done);
  void reject_as_lost(const JobDelivery& delivery, Saved done);
  void signal_now(Offset job, JobStep signal, const ReadSteps& read, Signalled done);

  const Revocations& revocations_;
  StepKeeper& keeper_;
  Rulings& rulings_;
  StepWaker& waker_;
};

}  // namespace kontiki::broker
