// The names of src/tasks, as names of this module.
#pragma once

#include "tasks/budget.h"
#include "tasks/loop.h"

namespace kontiki::remote {

using tasks::Budget;
using tasks::check;
using tasks::Code;
using tasks::Counted;
using tasks::Future;
using tasks::kMillisecondUs;
using tasks::kMinuteUs;
using tasks::kSecondUs;
using tasks::Loop;
using tasks::Outcome;
using tasks::Problem;
using tasks::refuse;
using tasks::Setter;
using tasks::Signal;
using tasks::Task;
using tasks::wait_for;

}  // namespace kontiki::remote
