#include "kafka_client/taking/front_takes.h"

namespace kontiki::kafka_client {
namespace {

// The leader may have locked jobs already. The take is cancelled only if their commit takes longer.
constexpr std::int64_t kLastCommitUs = 250 * kMillisecondUs;

}  // namespace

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
  if (!taking.is_done()) {
    Future<bool> answered(loop_.executor);
    answered.set_after(kLastCommitUs, false);
    taking.when_done([set = answered.setter()] { set(true); });
    const Task<bool> lingering = wait_for(std::move(answered));
    co_await lingering;
  }
  if (taking.is_done()) co_return co_await taking;
  taking = {};
  co_return std::nullopt;
}

void FrontTakes::end_waits() {
  for (const auto& [queue, end] : places_)
    if (end) end(true);
}

}  // namespace kontiki::kafka_client
