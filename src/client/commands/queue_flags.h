// The flags of `kontiki queue create` and `alter` that choose the rules of a queue.
#pragma once

#include "client/commands/common_flags.h"
#include "remote/jobs/queues.h"

namespace kontiki::client {

struct QueueFlags {
  remote::QueueChange chosen = {};
  NamedValues settings = {};

  Outcome<remote::QueueChange> change() const;
};

// `into` lives as long as the command line.
void add_queue_flags(Syntax command, QueueFlags& into);

}  // namespace kontiki::client
