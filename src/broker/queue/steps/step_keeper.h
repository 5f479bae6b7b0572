// StepKeeper: the only way of a SaveSteps into the log of a queue's leader. It knows which steps are proposed and not
// applied yet, and holds back each decision that would rest on one of those. See docs/design/steps.md.
//
// A part of the ShareHost.
#pragma once

#include "broker/queue/sharing/revocations.h"
#include "broker/queue/sharing/share_part.h"
#include "broker/queue/steps/steps_reader.h"
#include "partition/steps/step_commands.h"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::broker {

// One delivery of a job, as a verdict names it.
struct JobDelivery {
  Offset job;
  std::int16_t deliveries = 0;
  std::string member = {};
};

struct StepRefusal {
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
  std::string message = {};
};

class StepKeeper : SharePart {
 public:
  StepKeeper(const SharePart& base, const Revocations& revocations)
      : SharePart(base), revocations_(revocations) {}

  // Runs the task once, with the job's steps that have these keys, or with all if there are no keys. Without an error,
  // none of these steps is uncommitted, and the task may propose. After an error it must not use the ShareHost.
  using Task = std::move_only_function<void(kafka::ErrorCode, ReadSteps)>;
  void decide(Offset job, std::vector<StepKey> keys, std::int64_t deadline_us, Task task);
  // It sets the command's group. `done` may be null.
  void propose(partition::SaveSteps save, ShareCommitted done);

  // Whether the delivery has the job's lock, and the job is not cancelled.
  bool holds(const JobDelivery& delivery) const;
  // No job has steps, and none is about to get any.
  bool is_unused() const;
  bool has_uncommitted(Offset job) const { return uncommitted_.contains(job); }
  // A wait lowers the count of deliveries, so that count no longer tells which delivery a late verdict names.
  bool may_have_waited(Offset job) const;
  // So many bytes of the job's other steps count against its limit, with the uncommitted ones.
  std::size_t bytes_beside(Offset job, StepKey key) const;
  // Tells why the job cannot get these steps: it would pass its limits, or the brokers have no room for now.
  std::optional<StepRefusal> refusal_of(Offset job, const JobSteps& steps) const;
  // Whether the partition may open a further call of this job.
  bool has_room_for_call(Offset job) const;

 private:
  struct Decision {
    Offset job;
    std::vector<StepKey> keys;
    std::int64_t deadline_us;
    Task task;
    StepsReader reader = {};
  };
  struct Growth {
    std::int64_t steps = 0;
    std::int64_t bytes = 0;
  };
  struct Uncommitted {
    // They rise.
    std::vector<StepKey> keys;
    Growth growth;
    std::vector<Decision> behind = {};
  };

  void defer(Decision decision);
  void run(Decision decision);
  env::Task resuming(Decision decision);
  Growth growth_by(Offset job, const JobSteps& steps) const;
  Growth size_of(Offset job) const;
  std::optional<StepRefusal> lack_of_room(Offset job, const JobSteps& steps, Growth growth) const;

  const Revocations& revocations_;
  // The replica bounds the commands, and the shard's budget for requests bounds the decisions.
  // Invariant: no list is empty.
  std::map<Offset, std::list<Uncommitted>> uncommitted_;
};

}  // namespace kontiki::broker
