// The names of src/tasks, as names of this module.
#pragma once

#include "tasks/names.h"

namespace kontiki::remote {

KONTIKI_USE_TASK_NAMES;

}  // namespace kontiki::remote
