// MoveTasks: the message move tasks that run on this broker. Each is a redrive of the letters that a queue has at its
// start. A task reports to a setting of that queue and looks there for its cancellation, so any broker can list and cancel
// it. Owned by the Front.
//
// Bounded: it refuses a task while kRunningMax run.
#pragma once

#include "gateway/calls/call.h"

#include <cstddef>
#include <list>
#include <utility>

namespace kontiki::gateway::sqs {

class MoveTasks {
 public:
  static constexpr std::size_t kRunningMax = 100;

  Outcome<> check_room();
  void add(Task<> running) { running_.push_back(std::move(running)); }

 private:
  std::list<Task<>> running_;
};

}  // namespace kontiki::gateway::sqs
