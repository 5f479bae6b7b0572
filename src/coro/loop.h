// Loop: an executor and a clock, with the ways in which a Task waits for time and for other tasks.
#pragma once

#include "coro/future.h"
#include "env/clock.h"

#include <cstdint>
#include <list>
#include <memory>

namespace kontiki::coro {

inline constexpr std::int64_t kMillisecondUs = 1000;
inline constexpr std::int64_t kSecondUs = 1000 * kMillisecondUs;
inline constexpr std::int64_t kMinuteUs = 60 * kSecondUs;

struct Loop {
  env::Executor& executor;
  const env::Clock& clock;

  std::int64_t now_us() const { return clock.monotonic_us(); }
  Task<bool> pause(std::int64_t duration_us) const;
};

// Wakes the tasks that wait for it. They look again at their condition.
class Signal {
 public:
  explicit Signal(const Loop& loop) : loop_(loop) {}

  // Wakes the `count_max` that have waited longest, and returns whether others wait on.
  bool notify(std::size_t count_max = SIZE_MAX);
  // False if the deadline came first.
  Task<bool> wait_until(std::int64_t deadline_us);
  Task<bool> wait() { return wait_until(INT64_MAX); }

 private:
  using Waiters = std::list<Setter<bool>>;  // empty once it is woken

  const Loop& loop_;
  std::shared_ptr<Waiters> waiters_ =
      std::make_shared<Waiters>();  // each keeps the list, and leaves it when it ends
};

// Counts one user of a resource for as long as it lives.
class Counted {
 public:
  explicit Counted(std::size_t& count) : count_(count) { ++count_; }
  ~Counted() { --count_; }
  Counted(const Counted&) = delete;
  Counted& operator=(const Counted&) = delete;

 private:
  std::size_t& count_;
};

}  // namespace kontiki::coro
