// ProduceRuns: the Produce requests under way on a shard. Requests that begin together with the same timeout share one
// deadline, since one for each would take a twentieth of the shard's own time for a small request.
#pragma once

#include "broker/api/records/produce_run.h"
#include "broker/api/run_table.h"
#include "broker/shard/deadlines.h"

#include <cstdint>
#include <memory>
#include <span>
#include <vector>

namespace kontiki::broker {

class ProduceRuns : public RunTable<ProduceRun> {
 public:
  // A run may end so much later than its timeout says.
  static constexpr std::int64_t kLateUsMax = 10'000;

  ProduceRuns(env::Executor& executor, Deadlines& deadlines)
      : RunTable(&ProduceRun::finish), executor_(executor), deadlines_(deadlines) {}

  // The run ends after `timeout_us`, unless the result is dropped before. Requires: the ids of the calls rise.
  std::shared_ptr<void> end_after(std::uint64_t id, std::int64_t now_us, std::int64_t timeout_us);

  // The last answer ends the run. An answer for a run that has ended does nothing.
  void answer(std::uint64_t id, std::size_t place, ProduceResult&& result);
  // The same in a later task, together with the other answers of this turn.
  void answer_later(std::uint64_t id, std::size_t place, ProduceResult&& result);

 private:
  struct Shared;
  struct Answer {
    std::uint64_t id;
    std::size_t place;
    ProduceResult result;
  };

  void give_answers();
  void prefetch_for(std::span<const Answer> answers) const;

  env::Executor& executor_;
  Deadlines& deadlines_;
  std::weak_ptr<Shared> newest_;
  std::vector<Answer> answers_;  // a task is posted unless it is empty
};

}  // namespace kontiki::broker
