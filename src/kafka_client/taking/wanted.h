// The choices of a take, and the result of one that comes with verdicts. Values.
#pragma once

#include "kafka_client/taking/settle.h"
#include "kafka_client/taking/taken.h"
#include "kafka_client/taking/tether.h"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::kafka_client {

class RidingVerdicts;

struct Wanted {
  struct Queue {
    QueueName name = {};
    // All 0: a queue is served only while those before it are empty. Else all are positive, and queues that have jobs
    // are served in this proportion.
    std::int32_t weight = 0;
  };
  std::vector<Queue> queues = {};
  std::int32_t jobs_max = 1;
  std::size_t bytes_max = 4u << 20;          // as they are sent; the first job may be larger
  std::int64_t wait_ms = 0;                  // for the first job
  std::optional<std::int32_t> lock_ms = {};  // none: the queue's; 0 is allowed
  bool takes_several_of_a_key = false;       // of an ordered queue, in their order
  bool isolates_suspects = true;  // a job that has often failed comes with fewer others, the last time alone
  std::shared_ptr<Tether> tether = {};  // null: the locks last for their time
  JobProtocol* protocol = nullptr;      // null: own_requests()
  RidingVerdicts* riding = nullptr;     // set by Takers
  std::string worker = {};              // see model/worker_name.h; not with a tether
  bool has_spare_try = false;           // see share/spare_try.h; not with a tether
  // Further jobs, which may wait in the worker (share/acquisition.h). With some, jobs_max may be 0. Such a take does not wait.
  std::int32_t prefetch = 0;
};

// The result of a call that settles jobs and takes others. Each part fails by itself.
struct Settled {
  Rulings rulings = {};
  Outcome<Taken> taken = Taken(0);
};

}  // namespace kontiki::kafka_client
