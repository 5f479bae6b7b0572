// Reading the pages of parked jobs, for the pager and for requests that look at waiting jobs. Everything runs on the
// partition's shard, in steps.
#pragma once

#include "broker/log/read_place.h"
#include "broker/log/wake_up.h"
#include "broker/replicas/log_walk.h"
#include "share/parking/parked.h"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::broker {

struct PageRead {
  std::optional<ReadPlace> pending = {};  // only the disk has it
  std::vector<share::Row> rows = {};      // empty: it is pending, or cannot be read
  bool is_lost = false;                   // the log has no such entry, and no repair will bring it
};
PageRead read_page(const PartitionHost& host, Index index, const share::Page& page,
                   WakeUp* wake_up = nullptr);

// Like with_confirmed_lead(). The task runs when IndexUpkeep::knows_jobs() holds for the jobs that were committed by then,
// or else at the deadline, which is monotonic.
void with_known_jobs(ShardContext& shard, LogId partition, std::string group, std::int64_t deadline_us,
                     LeaderTask task);

// Each job that is parked when `done` runs has been visited, if its page is wanted. A job may come twice: the later row
// counts. It may also be in memory again by then.
struct PageWalk {
  std::string group;
  std::int64_t deadline_us = 0;  // monotonic
  std::move_only_function<bool(const share::Page&)> wants;
  std::move_only_function<void(const share::Page&, const share::Row&)> visit;
  // Runs once, perhaps before walk_pages() returns. The host is null exactly if there is an error.
  std::move_only_function<void(PartitionHost*, kafka::ErrorCode)> done;

  bool passes_lost = false;  // otherwise a lost page is an error
  Index after{0};
  std::shared_ptr<void> pause =
      {};  // of the parking, once the walk has reached the pages that are not committed
};
void walk_pages(ShardContext& shard, LogId partition, PageWalk walk);

}  // namespace kontiki::broker
