// KONTIKI_USE_TASK_NAMES makes the names of this module names of the namespace in which it stands. It is for modules that
// consist of coroutines.
#pragma once

#include "tasks/budget.h"
#include "tasks/loop.h"

#define KONTIKI_USE_TASK_NAMES                                                                          \
  using tasks::Budget, tasks::check, tasks::Code, tasks::Counted, tasks::Future, tasks::kMillisecondUs, \
      tasks::kMinuteUs, tasks::kSecondUs, tasks::Loop, tasks::Outcome, tasks::Problem, tasks::refuse,   \
      tasks::Setter, tasks::Signal, tasks::Task, tasks::wait_for
