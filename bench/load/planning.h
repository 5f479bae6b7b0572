// Measures one round of the healer's planning, with the broker's own code and without a broker.
#pragma once

#include <cstddef>
#include <string>

namespace kontiki::bench {

struct PlanningOptions {
  std::size_t partitions = 100'000;
  bool balances = false;  // an empty broker has joined five others; else one of six is lost
};

// JSON: the moves, and the medians of the round's time and of its longest step.
std::string measure_planning(const PlanningOptions& options);

}  // namespace kontiki::bench
