#include "kafka/compression_level.h"

#include <algorithm>
#include <array>
#include <span>

namespace kontiki::kafka {
namespace {

// The levels up to `level_max` cost so much for each byte of JSON.
struct LevelPrice {
  int level_max;
  std::size_t per_byte;
};

constexpr std::array<LevelPrice, 5> kZstdPrices{{{3, 2}, {6, 8}, {10, 16}, {12, 64}, {22, 512}}};
constexpr std::array<LevelPrice, 3> kGzipPrices{{{3, 4}, {6, 10}, {9, 32}}};
constexpr std::array<LevelPrice, 2> kHighLz4Prices{{{8, 8}, {17, 48}}};
// Even the smallest batch needs the codec's tables.
constexpr std::size_t kPricedBytesMin = 1024;

AffordableLevel step_down(std::span<const LevelPrice> prices, int wanted, std::size_t bytes,
                          std::size_t cost_max) {
  AffordableLevel best;
  for (const auto& [level_max, per_byte] : prices) {
    if (best.cost > 0 && bytes * per_byte > cost_max) break;
    best = {std::min(wanted, level_max), bytes * per_byte};
    if (wanted <= level_max) break;
  }
  return best;
}

}  // namespace

AffordableLevel affordable_level(Codec codec, int wanted, std::size_t bytes, std::size_t cost_max) {
  bytes = std::max(bytes, kPricedBytesMin);
  switch (codec) {
    case Codec::kNone:
      return {wanted, 0};
    case Codec::kSnappy:
      return {wanted, bytes};
    case Codec::kGzip:
      return step_down(kGzipPrices, wanted < 0 ? kUsualGzipLevel : wanted, bytes, cost_max);
    case Codec::kZstd:
      return step_down(kZstdPrices, wanted, bytes, cost_max);
    case Codec::kLz4:
      const AffordableLevel high = step_down(kHighLz4Prices, wanted, bytes, cost_max);
      return wanted == kQuickLz4Level || high.cost > cost_max ? AffordableLevel{kQuickLz4Level, bytes} : high;
  }
  return {};
}

}  // namespace kontiki::kafka
