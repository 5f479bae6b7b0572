// The topics that a share group holds, as administrative requests change them.
#pragma once

#include "kafka/error.h"
#include "model/ids.h"

#include <functional>
#include <string>
#include <vector>

namespace kontiki::broker {

class ShardContext;

// Runs on the same shard, perhaps while the metadata's log applies. COORDINATOR_NOT_AVAILABLE: the metadata had no
// majority.
using HoldsDone = std::move_only_function<void(kafka::ErrorCode)>;

void hold_topics(ShardContext& shard, const std::string& group, std::vector<TopicId> topics, HoldsDone done);
// Before the partitions forget the group, which would otherwise begin there again. No topics: the group is deleted.
void release_topics(ShardContext& shard, const std::string& group, std::vector<TopicId> topics,
                    HoldsDone done);
// Waits until this broker knows of every release that another one has made.
void await_releases(ShardContext& shard, HoldsDone done);

}  // namespace kontiki::broker
