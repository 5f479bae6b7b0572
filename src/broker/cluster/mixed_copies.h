// The finding that the brokers have started from copies of different moments. The logs soon become equal, so a file
// in the data folder keeps the finding. A start without --accept-old-copy confirms it. See docs/design/repair.md.
// Both functions run on shard 0.
#pragma once

namespace kontiki::broker {

class ShardContext;

// Raises the finding, and writes the file.
void report_mixed_copies(ShardContext& first);
// At a start, raises the finding of an earlier start again, or takes the operator's confirmation.
void recall_mixed_copies(ShardContext& first);

}  // namespace kontiki::broker
