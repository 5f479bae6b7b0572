#include "coro/task.h"

namespace kontiki::coro {

// A coroutine that fails stays suspended where it is, until its Task is destroyed.
std::coroutine_handle<> Progress::finish() {
  is_done = true;
  if (when_done) when_done();
  if (waiter == nullptr) return std::noop_coroutine();
  return problem && waiter_fails_too ? waiter->fail(std::move(*problem)) : waiter->self;
}

std::coroutine_handle<> Progress::fail(Problem&& why) {
  problem = std::move(why);
  return finish();
}

}  // namespace kontiki::coro
