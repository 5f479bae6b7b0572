// Compression at the level that a topic asks for, and what that costs. Levels are numbered as in Kafka's settings. Pure.
#pragma once

#include "base/slice.h"
#include "model/record_batch.h"

#include <cstddef>
#include <optional>

namespace kontiki::kafka {

inline constexpr int kUsualGzipLevel = 6;
// As in Kafka, this level of lz4 is the quick algorithm, and all others are the thorough one.
inline constexpr int kQuickLz4Level = 9;

struct AffordableLevel {
  int level = 0;
  // In bytes of the budget for unpacking. A core compresses about 500 MB of them in a second.
  std::size_t cost = 0;
};
// The highest level up to `wanted` at which so many bytes cost at most `cost_max`. If there is none, a quick level.
AffordableLevel affordable_level(Codec codec, int wanted, std::size_t bytes, std::size_t cost_max);

// Like compress(), whose level is always a quick one.
std::optional<Slice> compress_at(Codec codec, int level, Bytes bytes);

}  // namespace kontiki::kafka
