// A share group loses a record if it neither accepts it nor keeps it as a dead letter. The leader of the partition counts
// such records for the metrics, and logs them once a minute for each group, topic and cause.
#pragma once

#include "model/ids.h"
#include "share/change.h"

#include <cstdint>
#include <string>

namespace kontiki::broker {

class ShardContext;

enum class Loss : std::uint8_t { kRejected, kDeliveryLimit, kExpired, kRetention, kDeleted, kLoop, kMissing };

void note_lost(ShardContext& shard, const TopicPartition& in, const std::string& group, Loss loss,
               std::int64_t records);
// The records that a committed change has given up without dead letters; see share::archived().
void note_dropped(ShardContext& shard, const TopicPartition& in, const share::Change& change);

}  // namespace kontiki::broker
