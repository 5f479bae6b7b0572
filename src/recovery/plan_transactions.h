// Decides the transactions that a loss has left without an end. Pure.
//
// A coordinator that has lost entries may repeat the numbers and epochs of its producers, so it forgets all its ids.
// Other coordinators forget the ids whose open transaction has lost records. A producer then starts anew with a fresh
// producer id. Each open transaction without an owner gets an id of its own with a decided end, which the coordinator
// tells the participants like any other.
#pragma once

#include "recovery/plan.h"

#include <map>

namespace kontiki::recovery {

struct TransactionPlan {
  std::map<LogId, Slice> states;  // of the coordinators that are forced, or that change
  std::size_t ended = 0;
};
Outcome<TransactionPlan> plan_transactions(const Case& the_case, const Plan& plan);

}  // namespace kontiki::recovery
