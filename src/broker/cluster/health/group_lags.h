// find_lags: the lag of groups, as model/lag.h defines it, for /metrics and the console. Used on shard 0.
#pragma once

#include "model/lag.h"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

namespace kontiki::broker {

class ShardContext;

// A topic that a group reads.
struct Reading {
  struct Position {
    std::int64_t offset = -1;      // -1: the group has one, but its leader does not tell
    std::int64_t unfinished = -1;  // only share groups count them
  };
  std::map<std::int32_t, Position> positions;  // by partition

  // The answer. It stays empty if the topic does not exist.
  LagSum lag;
  std::vector<std::int64_t> messages;  // by partition, -1 if not known; empty beyond the bound
  std::size_t unknown = 0;             // partitions whose messages or age are not known
};
using Readings = std::map<std::string, Reading>;  // of one group, by topic

// Asks the leaders about `partitions_max` partitions at most. The lag in further topics is not known.
void find_lags(ShardContext& home, std::vector<Readings> groups, std::size_t partitions_max,
               std::move_only_function<void(std::vector<Readings>)> done);

}  // namespace kontiki::broker
