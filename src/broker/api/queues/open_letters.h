// Reads the dead letters of a partition that no redrive or drop has finished yet. Runs on the partition's shard.
#pragma once

#include "broker/replicas/log_walk.h"

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace kontiki::broker {

struct OpenLetters {
  kafka::ErrorCode error = kafka::ErrorCode::kNotLeaderOrFollower;
  Offset from = kNoOffset;
  Offset end = kNoOffset;
  std::vector<Offset> open = {};  // that were read; some may have no record
  std::vector<ReadRecord> records = {};
  // Only without records: the offsets from the last of `open` to before this one are open, and have no record.
  Offset gap_end = kNoOffset;
};

// `group` notes the finished letters. If `chosen` is not empty, only those offsets count; they rise.
void read_open_letters(ShardContext& shard, LogId partition, std::string group,
                       std::vector<std::int64_t> chosen, RecordsToRead wanted,
                       std::move_only_function<void(OpenLetters)> done);

}  // namespace kontiki::broker
