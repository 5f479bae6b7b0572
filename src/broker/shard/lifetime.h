// Lifetime: lets a task capture its owner although the task may run after the owner is gone. It is a member of that owner,
// and is used only on its shard.
#pragma once

#include <memory>
#include <utility>

namespace kontiki::broker {

class Lifetime {
 public:
  Lifetime() = default;
  Lifetime(const Lifetime&) = delete;
  Lifetime& operator=(const Lifetime&) = delete;

  // The result calls the task, unless this has ended by then.
  template <class Task>
  auto guard(Task task) const {
    return
        [alive = std::weak_ptr(alive_), task = std::move(task)]<class... Values>(Values&&... values) mutable {
          if (!alive.expired()) task(std::forward<Values>(values)...);
        };
  }
  void end() { alive_.reset(); }

 private:
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

}  // namespace kontiki::broker
