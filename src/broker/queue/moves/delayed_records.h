// Listing and cancelling the records that wait in a partition. The replicated state knows them by due time and
// offset only, so their ids are read from the log. Both run on the partition's shard; `done` runs once.
#pragma once

#include "kafka/messages/cancel_delayed.h"
#include "kafka/messages/list_delayed.h"
#include "model/ids.h"

#include <cstdint>
#include <functional>

namespace kontiki::broker {

class ShardContext;

// `deadline_us` is monotonic.
void list_delayed(ShardContext& shard, LogId partition, kafka::ListDelayedRequest request,
                  std::int64_t deadline_us, std::move_only_function<void(kafka::ListDelayedResponse)> done);
void cancel_delayed(ShardContext& shard, LogId partition, kafka::CancelDelayedRequest request,
                    std::int64_t deadline_us,
                    std::move_only_function<void(kafka::CancelDelayedResponse)> done);

}  // namespace kontiki::broker
