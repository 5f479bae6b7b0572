// PipelineRunner: the producer and the operator of a queue whose jobs have steps and children, and the owner of their
// workers. It sends signals at any time, and redrives the dead letters. Owned by the run.
#pragma once

#include "sim/clients/step_worker.h"

#include <cstdint>
#include <deque>
#include <set>
#include <string>
#include <vector>

namespace kontiki::sim {

class PipelineRunner {
 public:
  PipelineRunner(SimNode& node, const std::vector<env::Address>& bootstrap, std::uint64_t seed, Watch& watch,
                 bool are_clocks_right);

  void begin();
  void finish() { shared_.is_finishing = true; }
  // It names an acknowledged parent whose handler has not come to its end. It is empty if there is none.
  std::string stranded() const;
  std::uint64_t ended() const { return shared_.ended.size(); }

 private:
  void next();
  void add(Wire& wire);
  void signal(Wire& wire, const std::string& job);
  void redrive();

  KafkaClient client_;
  Pipelines shared_;
  std::deque<StepWorker> workers_;
  // An add is never repeated, so each name stands for one job.
  std::uint64_t names_ = 0;
  std::set<std::string> acknowledged_;
};

}  // namespace kontiki::sim
