// The unfinished jobs of a share group in a partition, with their tries and back-offs, a page at a time. For a backup;
// JobAdmin::set_jobs() is the way back. It runs on the partition's shard.
#pragma once

#include "kafka/error.h"
#include "model/ids.h"
#include "share/parking/page.h"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::broker {

class ShardContext;

// Locked jobs and jobs that await their dead letter are unfinished. A run may cover markers and aborted records. A delayed
// job has its due time in its record.
struct UnfinishedRun {
  Offset first;
  Offset last;
  std::int16_t deliveries = 0;
  std::int64_t due_ms = 0;               // since 1970, the end of a back-off; otherwise 0
  std::optional<share::Rank> rank = {};  // the given one of a single job
  friend bool operator==(const UnfinishedRun&, const UnfinishedRun&) = default;
};

struct UnfinishedJobs {
  std::vector<UnfinishedRun> runs = {};  // rising
  Offset end{0};                         // the next page begins here; the high watermark after the last one
};

// It confirms the lead. `done` runs once. A group that has not begun has finished nothing.
// The first page of the listing has begun at `listed_from`. A client that knows no batches does not say that.
void list_unfinished(ShardContext& shard, LogId partition, std::string group, Offset from,
                     std::size_t runs_max, std::int64_t deadline_us, std::optional<Offset> listed_from,
                     std::move_only_function<void(kafka::ErrorCode, UnfinishedJobs)> done);

}  // namespace kontiki::broker
