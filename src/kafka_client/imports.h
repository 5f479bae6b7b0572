// The names of src/coro, as names of this module.
#pragma once

#include "coro/names.h"

namespace kontiki::kafka_client {

KONTIKI_USE_TASK_NAMES;

}  // namespace kontiki::kafka_client
