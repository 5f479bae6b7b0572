// Takes and verdicts in a cluster below level 4, as older brokers make them. Each opens a share session, and ends it without
// releasing anything. Arguments outlive the Tasks.
#pragma once

#include "kafka/messages/take_jobs.h"
#include "remote/job.h"

#include <cstdint>

namespace kontiki::remote {

Task<kafka::TakeJobsResponse> take_by_session(Client& client, std::int32_t leader,
                                              const kafka::TakeJobsRequest& take);
// The verdicts differ only in their offsets, which rise. All of them count, or none.
Task<> settle_by_session(Client& client, const QueueName& queue, const std::vector<const Verdict*>& verdicts);

}  // namespace kontiki::remote
