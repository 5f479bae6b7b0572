// The records of an answer that does not reach its worker are given back. They lose no try, and keep their places.
#pragma once

#include "broker/api/queues/share_run.h"

#include <functional>
#include <string>
#include <vector>

namespace kontiki::broker {

// A task for Respond::when_cut(). Null if the places have no records. If it fails, the locks end by themselves.
std::move_only_function<void()> giving_back(ShardContext& shard, const std::string& group,
                                            const std::string& member, const std::vector<SharePlace>& places);

}  // namespace kontiki::broker
