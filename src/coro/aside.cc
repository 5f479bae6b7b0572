#include "coro/aside.h"

#include "coro/future.h"

#include <utility>

namespace kontiki::coro {

Task<> aside(env::Executor& executor, const RunAside& run, std::function<Outcome<>()> work) {
  Future<Outcome<>> future(executor);
  const std::shared_ptr<void> running = run([&work, done = future.setter()] { done(work()); });
  const Task<Outcome<>> waiting = wait_for(std::move(future));
  Outcome<> outcome = co_await waiting;
  co_await std::move(outcome);
}

}  // namespace kontiki::coro
