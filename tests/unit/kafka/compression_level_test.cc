// Compression at a topic's level, and the level that a large batch gets instead.

#include "kafka/compression_level.h"

#include "base/prng.h"
#include "kafka/compression.h"

#include <gtest/gtest.h>

#include <string>
#include <tuple>

namespace kontiki::kafka {
namespace {

constexpr std::size_t kLevelCostMax = 16u << 20;

std::string text_with_few_words() {
  Prng prng(1);
  std::string text;
  while (text.size() < 100'000) text += "word" + std::to_string(prng.below(300)) + " ";
  return text;
}

TEST(CompressionLevel, AHigherLevelGivesFewerBytesOfTheSameText) {
  const std::string text = text_with_few_words();
  for (const auto& [codec, low, high] :
       {std::tuple(Codec::kZstd, -128, 3), std::tuple(Codec::kZstd, 3, 19), std::tuple(Codec::kGzip, 0, 1),
        std::tuple(Codec::kGzip, 1, 9), std::tuple(Codec::kLz4, kQuickLz4Level, 1),
        std::tuple(Codec::kLz4, 1, 17)}) {
    SCOPED_TRACE(testing::Message() << "codec " << static_cast<int>(codec) << ", level " << high);
    const Slice larger = compress_at(codec, low, as_bytes(text)).value();
    const Slice smaller = compress_at(codec, high, as_bytes(text)).value();
    EXPECT_LT(smaller.size(), larger.size());
    for (const Slice& packed : {larger, smaller})
      EXPECT_EQ(as_text(decompress(codec, packed.bytes(), 1u << 20).value().bytes()), text);
  }
}

TEST(CompressionLevel, ALargeBatchGetsTheHighestLevelThatItCanAfford) {
  const auto level = [](Codec codec, int wanted, std::size_t kib) {
    return affordable_level(codec, wanted, kib << 10, kLevelCostMax).level;
  };
  EXPECT_EQ(level(Codec::kZstd, 22, 32), 22);
  EXPECT_EQ(level(Codec::kZstd, 22, 33), 12);
  EXPECT_EQ(level(Codec::kZstd, 22, 1024), 10);
  EXPECT_EQ(level(Codec::kZstd, 22, 15'000), 3);
  EXPECT_EQ(level(Codec::kZstd, -5, 15'000), -5);
  EXPECT_EQ(level(Codec::kGzip, -1, 1024), 6);
  EXPECT_EQ(level(Codec::kGzip, 9, 512), 9);
  EXPECT_EQ(level(Codec::kGzip, 9, 1024), 6);
  EXPECT_EQ(level(Codec::kLz4, 17, 341), 17);
  EXPECT_EQ(level(Codec::kLz4, 17, 1024), 8);
  EXPECT_EQ(level(Codec::kLz4, 17, 4096), kQuickLz4Level);
}

TEST(CompressionLevel, AHigherLevelCostsMoreAndATinyBatchCostsSomething) {
  const auto cost = [](Codec codec, int level, std::size_t bytes) {
    return affordable_level(codec, level, bytes, kLevelCostMax).cost;
  };
  EXPECT_GT(cost(Codec::kZstd, 19, 16'000), 100 * cost(Codec::kZstd, 3, 16'000));
  EXPECT_GT(cost(Codec::kLz4, 8, 16'000), cost(Codec::kLz4, kQuickLz4Level, 16'000));
  EXPECT_GE(cost(Codec::kZstd, 3, 1), 1024u);
  EXPECT_EQ(cost(Codec::kNone, 0, 16'000), 0u);
}

}  // namespace
}  // namespace kontiki::kafka
