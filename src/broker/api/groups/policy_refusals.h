// The log line for a member that group.consumer.migration.policy keeps out of its group. Few clients show the reason, and
// JoinGroup has no place for one. A shard logs during its first 32 answers with that error code, and then each time
// that their number doubles.
#pragma once

#include <string_view>

namespace kontiki::broker {

class ShardContext;

// Each does nothing unless the policy can be the cause. The caller has counted the error. `reason` is the coordinator's.
void log_refused_consumer(ShardContext& shard, std::string_view group, std::string_view reason);
void log_refused_classic_member(ShardContext& shard, std::string_view group);

}  // namespace kontiki::broker
