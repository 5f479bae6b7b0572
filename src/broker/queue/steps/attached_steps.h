// The answer to a take carries the steps of its jobs, so that their handlers start without a further request.
// See docs/design/steps.md.
#pragma once

#include "broker/queue/sharing/share_request.h"

namespace kontiki::broker {

class PartitionHost;

// Call it after the commit of a take that mark_taken_jobs() has seen. It answers in a later task if a job has steps,
// because no entry may be read while the log applies. It leaves out steps that are large, or need the disk or a commit.
void answer_with_steps(PartitionHost& host, ShareAnswer answer, ShareDone done);

}  // namespace kontiki::broker
