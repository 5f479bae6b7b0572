// StepsReader: reads the steps of jobs from their entries in the partition's log. It keeps what it has read, so its owner
// can ask again after a load of the disk, and then gets the steps of the applied state of that moment.
// It lives for one request or move, on the partition's shard.
#pragma once

#include "broker/log/read_place.h"
#include "broker/log/wake_up.h"
#include "kafka/error.h"
#include "model/ids.h"
#include "model/job_step.h"

#include <cstdint>
#include <map>
#include <optional>
#include <span>

namespace kontiki::broker {

class PartitionHost;

struct ReadSteps {
  // Only the disk has an entry. Await it, and ask again.
  std::optional<ReadPlace> pending = {};
  // An entry cannot be read for now.
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
  // The ended ones come in the order of their ends.
  JobSteps steps = {};
  // No broker has the entries of so many further steps.
  std::int32_t lost = 0;

  bool is_read() const { return !pending && error == kafka::ErrorCode::kNone; }
};

// The dead letter of a job with lost steps has this reason.
inline constexpr const char* kReasonOfLostSteps =
    "the brokers may have lost steps or signals of the job, and a redrive runs such steps again";

class StepsReader {
 public:
  // It reads only the steps with these keys, or all if there are none. A read that finds damage ends the host's service.
  ReadSteps read(const PartitionHost& host, Offset job, std::span<const StepKey> keys = {},
                 WakeUp* wake_up = nullptr);

 private:
  // These are the entries of the last job. A lost one has no steps.
  Offset job_ = kNoOffset;
  std::map<Index, JobSteps> entries_;
};

}  // namespace kontiki::broker
