#include "coro/loop.h"

#include <algorithm>
#include <utility>

namespace kontiki::coro {

Task<bool> Loop::pause(std::int64_t duration_us) const {
  Future<bool> over(executor);
  over.set_after(duration_us, true);
  return wait_for(std::move(over));
}

bool Signal::notify(std::size_t count_max) {
  for (Setter<bool>& wake : *waiters_) {
    if (!wake) continue;
    if (count_max-- == 0) return true;
    std::exchange(wake, nullptr)(true);
  }
  return false;
}

Task<bool> Signal::wait_until(std::int64_t deadline_us) {
  struct Place {
    std::shared_ptr<Waiters> list;
    Waiters::iterator at;
    ~Place() { list->erase(at); }
  };
  Future<bool> woken(loop_.executor);
  if (deadline_us != INT64_MAX)
    woken.set_after(std::max<std::int64_t>(0, deadline_us - loop_.now_us()), false);
  const Place place{waiters_, waiters_->insert(waiters_->end(), woken.setter())};
  const Task<bool> waiting = wait_for(std::move(woken));
  co_return co_await waiting;
}

}  // namespace kontiki::coro
