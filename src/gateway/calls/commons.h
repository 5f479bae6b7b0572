// Commons: the bounds that the gateways of one broker share. Each has a thread of its own.
#pragma once

#include "base/across_threads.h"
#include "gateway/calls/guesses.h"

namespace kontiki::gateway {

struct Commons {
  CommonCount requests = 0;  // under way
  CommonCount text_bytes = 0;
  CommonCount work_bytes = 0;
  CommonCount answer_bytes = 0;
  Guarded<Guesses> guesses;
};

}  // namespace kontiki::gateway
