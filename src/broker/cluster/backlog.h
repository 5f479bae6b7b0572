// Backlog: the records of a partition that follow a consumer group's committed offset. The coordinator knows the offset
// and the partition's leader knows the records, so the coordinator's broker asks the leader. Used on shard 0.
#pragma once

#include "base/bytes_io.h"
#include "model/ids.h"

#include <cstdint>
#include <functional>
#include <vector>

namespace kontiki::broker {

class ShardContext;

struct Backlog {
  static constexpr std::int64_t kUnknown = -1;
  // The question.
  std::uint32_t tag = 0;  // the caller's; comes back unchanged
  LogId partition = {};
  Offset offset = {};
  // The answer.
  std::int64_t messages = kUnknown;  // offsets from the first unread record to the high watermark
  std::int64_t age_ms = kUnknown;    // of that record; 0 if there is none
};

using BacklogsDone = std::move_only_function<void(std::vector<Backlog>)>;

// Asks the leaders. `done` gets all of them back, in any order. An answer stays unknown if its leader does not give it.
void find_backlogs(ShardContext& home, const std::vector<Backlog>& backlogs, BacklogsDone done);
// The same for the partitions that this broker leads. Ages that are not read within a second stay unknown.
void find_backlogs_here(ShardContext& home, const std::vector<Backlog>& backlogs, BacklogsDone done);

// As brokers ask and answer each other: docs/format/peer.md.
void write(ByteWriter& out, const std::vector<Backlog>& backlogs);
bool read(ByteReader& in, std::vector<Backlog>& backlogs);

}  // namespace kontiki::broker
