#include "posix/tls/handshake_queue.h"

#include <chrono>
#include <utility>

namespace kontiki::posix {
namespace {

constexpr std::chrono::milliseconds kHandshakeTurn{1};
constexpr std::int64_t kHandshakePauseUs = 200;

}  // namespace

std::vector<std::shared_ptr<HandshakeQueue>> HandshakeQueue::for_each(
    const std::vector<env::Executor*>& executors) {
  std::vector<std::shared_ptr<HandshakeQueue>> queues;
  queues.reserve(executors.size());
  for (env::Executor* executor : executors) queues.push_back(std::make_shared<HandshakeQueue>(*executor));
  return queues;
}

void HandshakeQueue::add(env::Task step) {
  steps_.push_back(std::move(step));
  if (!std::exchange(is_running_, true)) executor_.post([self = shared_from_this()] { self->run(); });
}

void HandshakeQueue::run() {
  const auto until = std::chrono::steady_clock::now() + kHandshakeTurn;
  while (!steps_.empty()) {
    env::Task step = std::move(steps_.front());
    steps_.pop_front();
    step();
    if (std::chrono::steady_clock::now() < until) continue;
    executor_.schedule(kHandshakePauseUs, [self = shared_from_this()] { self->run(); });
    return;
  }
  is_running_ = false;
}

}  // namespace kontiki::posix
