// More partitions move keys, so a new event could overtake an unfinished one in an ordered subscription. This asks the
// leaders for such events before a topic grows. Used on the shard of the request.
#pragma once

#include "broker/admin/admin_error.h"
#include "metadata/types.h"

#include <functional>

namespace kontiki::broker {

class ShardContext;

// `done` runs once, perhaps before this returns. Its error is kNone if the topic may grow.
void check_ordered_events(ShardContext& shard, const metadata::Topic& topic,
                          std::move_only_function<void(AdminError)> done);

}  // namespace kontiki::broker
