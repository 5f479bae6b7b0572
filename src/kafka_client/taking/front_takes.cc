#include "kafka_client/taking/front_takes.h"

namespace kontiki::kafka_client {

FrontTakes::Place::~Place() {
  if (at_) owner_.call_up_(owner_.places_.extract(*at_).key());
}

void FrontTakes::Place::claim(const QueueOfClient& queue, bool is_called_up) {
  if (at_ || owner_.places_.contains(queue) || (!is_called_up && owner_.call_up_(queue))) return;
  at_ = owner_.places_.try_emplace(queue).first;
}

Task<std::optional<Taken>> FrontTakes::wait(const QueueOfClient& queue, Task<Taken> taking) {
  Future<bool> ended(loop_.executor);
  places_.at(queue) = ended.setter();
  taking.when_done([set = ended.setter()] { set(true); });
  const Task<bool> waiting = wait_for(std::move(ended));
  co_await waiting;
  if (taking.is_done()) co_return co_await taking;
  taking = {};
  co_return std::nullopt;
}

void FrontTakes::end_waits() {
  for (const auto& [queue, end] : places_)
    if (end) end(true);
}

}  // namespace kontiki::kafka_client
