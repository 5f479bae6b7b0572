// KONTIKI_USE_TASK_NAMES makes the names of this module names of the namespace in which it stands. It is for modules that
// consist of coroutines.
#pragma once

#include "coro/budget.h"
#include "coro/loop.h"

#define KONTIKI_USE_TASK_NAMES                                                                    \
  using coro::Budget, coro::check, coro::Code, coro::Counted, coro::Future, coro::kMillisecondUs, \
      coro::kMinuteUs, coro::kSecondUs, coro::Loop, coro::Outcome, coro::Problem, coro::refuse,   \
      coro::Setter, coro::Signal, coro::Task, coro::wait_for
