// WakeUp: calls a reader once when its pending read can go on. Destroying it cancels the call, so the task may capture
// its owner. It is a member of a reader that lives on the partition's shard, and serves all reads of that reader.
#pragma once

#include "env/executor.h"

#include <functional>
#include <memory>
#include <utility>

namespace kontiki::broker {

class WakeUp {
 public:
  // The task runs in a turn of its own. It may destroy the WakeUp.
  explicit WakeUp(std::function<void()> task) : state_(std::make_shared<State>(State{std::move(task)})) {}
  WakeUp(const WakeUp&) = delete;
  WakeUp& operator=(const WakeUp&) = delete;

  // A call is due. Further reads that are pending add none, since the reader repeats them all when it wakes.
  bool is_set() const { return state_->is_set; }
  // Returns the call. Requires !is_set().
  env::Task set() {
    state_->is_set = true;
    return [weak = std::weak_ptr(state_)] {
      const auto state = weak.lock();
      if (state == nullptr) return;
      state->is_set = false;
      state->task();
    };
  }

 private:
  struct State {
    std::function<void()> task;
    bool is_set = false;
  };
  std::shared_ptr<State> state_;
};

}  // namespace kontiki::broker
