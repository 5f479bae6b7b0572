// More partitions or another partitioner move keys, so a new event could overtake an unfinished one in an ordered
// subscription. This asks the leaders for such events before the change. Used on the shard of the request.
#pragma once

#include "broker/admin/admin_error.h"
#include "metadata/types.h"

#include <cstdint>
#include <functional>

namespace kontiki::broker {

class ShardContext;

enum class KeyMove : std::uint8_t { kByPartitions, kByPartitioner };

// Whether a topic with these settings may place a key elsewhere than before.
bool changes_partitioner(const metadata::Topic& topic, const metadata::Configs& after);

// `done` runs once, perhaps before this returns. Its error is kNone if the keys may move.
void check_ordered_events(ShardContext& shard, const metadata::Topic& topic, KeyMove cause,
                          std::move_only_function<void(AdminError)> done);

}  // namespace kontiki::broker
