// Recovery: what `kontiki recover` changes in the metadata of stopped brokers. It is no command: all survivors get the
// resulting state as a snapshot. A value.
#pragma once

#include "base/uuid.h"
#include "metadata/types.h"
#include "model/era.h"
#include "model/ids.h"

#include <cstdint>
#include <vector>

namespace kontiki::metadata {

// With those that eras have skipped. A recovery without any metadata continues there.
inline constexpr std::int64_t kUsedProducerIdsMax = 1024 * kSkippedProducerIds;

struct Recovery {
  // The partition has only this replica. A reassignment brings back as many as it had.
  struct Kept {
    LogId log_id;
    NodeId keeper;
    std::uint64_t epoch = 0;  // of its configuration
    Term term;                // in which that begins
  };

  Uuid cluster_id = {};    // zero: it stays
  LogId next_log_id = {};  // at least
  std::int64_t skipped_producer_ids = 0;
  std::int32_t further_schema_ids = 0;  // that are skipped beyond the usual ones
  std::vector<Kept> kept = {};
  std::vector<NodeId> survivors = {};
  std::vector<Topic> adopted =
      {};  // each has a free name, a free id, and one partition whose log is not known
  bool lacks_all_schemas = false;  // even the highest id is lost
};

class Cluster;

// All lower producer ids were given out before the metadata last went back in time.
ProducerId first_producer_id_of_era(const Cluster& cluster);
// Brokers add this to the producer ids of the metadata. A producer that outlives its cluster, and reaches a restored or
// promoted one, then shares its id with no producer there.
std::int64_t producer_id_shift(const Uuid& cluster_id);

// A recovery has left the broker out, and no empty folder has taken its place yet.
bool is_abandoned(const Cluster& cluster, NodeId broker);
// For a new partition whose majority would need abandoned brokers. It begins with its other replicas, and a reassignment
// adds the abandoned ones once they are replaced.
void defer_abandoned_replicas(const Cluster& cluster, PartitionInfo& info);

}  // namespace kontiki::metadata
