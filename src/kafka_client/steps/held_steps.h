// The worker that holds a job reads its steps, saves one, or gives the job back to wait. Each can be repeated. Arguments
// outlive the Tasks.
#pragma once

#include "kafka_client/steps/delivery.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::kafka_client {

// A wait whose time is over has ended in these steps, for good.
Task<JobSteps> read_steps(Client& client, const Delivery& delivery);
// The same in one short attempt, for a caller that can do without them.
Task<JobSteps> peek_steps(Client& client, Delivery delivery);

// It returns after the commit. If the job had the step already, the result is the stored one.
Task<std::optional<JobStep>> save_step(Client& client, const Delivery& delivery, std::string_view name,
                                       std::string_view value, bool is_error);
Task<> save_cursor(Client& client, const Delivery& delivery, std::string_view value);

struct StepWait {
  StepKind kind = StepKind::kSleep;
  std::string name = {};
  // Only the first wait of a name sets its end. None: it has no end.
  std::optional<std::int64_t> ms = {};
};
// This is the verdict of the delivery, and costs no try. The job comes again when one of the waits has ended.
Task<> wait_in_steps(Client& client, const Delivery& delivery, const std::vector<StepWait>& waits);

}  // namespace kontiki::kafka_client
