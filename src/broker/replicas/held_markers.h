// Kafka consumers pass what held segments lack by means of transaction markers. A pure function of a read and the
// partition's state. api/records/gap_endings.h serves the clients that do not skip markers.
#pragma once

#include "broker/log/cursor.h"
#include "model/entry.h"
#include "partition/partition.h"

namespace kontiki::broker {

// `stretch` was read from offset `from`. The held segments lie below the raft log's `start`.
// - The marker that ends an aborted transaction may be gone, and a consumer would then leave out the producer's later
//   records. So with kReadCommitted an abort marker stands in place of each held batch of such a transaction.
// - A consumer moves its position only by the batches that it gets. So a gap at the log's end gets a marker, too.
//   That also holds for the empty batches of compaction and of `kontiki recover`.
void add_held_markers(Stretch& stretch, Offset from, Isolation isolation, const LogStart& start,
                      const partition::Partition& partition);

}  // namespace kontiki::broker
