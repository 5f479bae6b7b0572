// ProduceRuns: the Produce requests under way on a shard. Requests that begin together with the same timeout share one
// deadline, since one for each would take a twentieth of the shard's own time for a small request.
#pragma once

#include "broker/api/records/produce_run.h"
#include "broker/api/run_table.h"
#include "broker/shard/deadlines.h"

#include <cstdint>
#include <memory>

namespace kontiki::broker {

class ProduceRuns : public RunTable<ProduceRun> {
 public:
  // A run may end so much later than its timeout says.
  static constexpr std::int64_t kLateUsMax = 10'000;

  explicit ProduceRuns(Deadlines& deadlines) : RunTable(&ProduceRun::finish), deadlines_(deadlines) {}

  // The run ends after `timeout_us`, unless the result is dropped before. Requires: the ids of the calls rise.
  std::shared_ptr<void> end_after(std::uint64_t id, std::int64_t now_us, std::int64_t timeout_us);

 private:
  struct Shared;

  Deadlines& deadlines_;
  std::weak_ptr<Shared> newest_;
};

}  // namespace kontiki::broker
