// The requests that give a copy the jobs of its source. Their topic, partition and group are still empty. Pure.
#pragma once

#include "kafka/messages/copy_jobs.h"
#include "kafka/messages/list_delayed.h"
#include "kafka_client/mirrors/copied_state.h"

#include <cstdint>
#include <vector>

namespace kontiki::mirror {

// A page of ListUnfinished that begins at `from`. The jobs that an older release has set `aside` count as finished there, but
// they still wait. There is at least one request.
std::vector<kafka::CopyJobsRequest> unfinished_pages(std::int64_t from,
                                                     const kafka::ListUnfinishedResponse& page,
                                                     const kafka_client::DueTimes& aside);

// The page of ListDelayed that answers `asked`. Records on their way to their target still wait.
kafka::CopyJobsRequest waiting_page(const kafka::ListDelayedRequest& asked,
                                    const kafka::ListDelayedResponse& page, std::int64_t scheduled_end);

}  // namespace kontiki::mirror
