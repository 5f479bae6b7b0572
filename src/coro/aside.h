// aside: runs a function on another thread while the loop serves other Tasks.
#pragma once

#include "coro/task.h"

#include <functional>
#include <memory>

namespace kontiki::coro {

// Starts work on some other thread. Once the result is destroyed, the work has ended or never begins.
using RunAside = std::function<std::shared_ptr<void>(env::Task)>;

// `work` may use what the caller owns: if the Task is cancelled while `work` runs, the loop waits for its end.
Task<> aside(env::Executor& executor, const RunAside& run, std::function<Outcome<>()> work);

}  // namespace kontiki::coro
