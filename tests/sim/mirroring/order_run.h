// One seed of the order of keys across clusters. An ordered queue gets jobs with long delays, under faults. A mirror copies
// it, and the requests of a restore build a third queue. All three must hand out the jobs of each key in the same order.
#pragma once

#include <cstdint>
#include <string>

namespace kontiki::sim {

std::string run_order_seed(std::uint64_t seed);  // empty, or what is wrong

}  // namespace kontiki::sim
