// The names of src/tasks, as names of this module.
#pragma once

#include "tasks/names.h"

namespace kontiki::kafka_client {

KONTIKI_USE_TASK_NAMES;

}  // namespace kontiki::kafka_client
