// The flags of `kontiki queue create` and `alter` that choose the rules of a queue.
#pragma once

#include "commands/common/common_flags.h"
#include "kafka_client/jobs/queues.h"

namespace kontiki::commands {

struct QueueFlags {
  kafka_client::QueueChange chosen = {};
  NamedValues settings = {};

  Outcome<kafka_client::QueueChange> change() const;
};

// `into` lives as long as the command line.
void add_queue_flags(Syntax command, QueueFlags& into);

}  // namespace kontiki::commands
