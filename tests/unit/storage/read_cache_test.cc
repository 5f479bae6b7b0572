// The read cache gives consumers the same batches as the segments, without the disk and within its bounds.
#include "unit/storage/compaction.h"
#include "unit/storage/segments.h"

#include <gtest/gtest.h>

namespace kontiki::storage {
namespace {

class ReadCacheTest : public testing::Test {
 protected:
  void open(std::size_t cache_bytes) {
    make_small(world);
    world.options.read_cache_bytes = cache_bytes;
    world.open().create(kLog);
    world.store().set_has_consumers(kLog, true);
  }
  // Each third entry is a command. Ten keys take turns.
  void fill(int count) {
    Store& store = world.store();
    for (int i = 0; i < count; ++i) {
      const std::uint64_t index = store.last(kLog).value + 1;
      const std::int64_t offset = store.next_offset(kLog).value;
      const std::string payload = "k" + std::to_string(index % 10) + "=" + filler(200, ++made);
      const Entry entry = index % 3 == 0 ? other_entry(index, 1, offset, EntryKind::kCommand)
                                         : data_entry(index, 1, offset, payload, 2);
      store.append(kLog, std::span(&entry, 1));
      world.flush();
      store.set_committed(kLog, Index(index));
    }
    world.settle();
  }
  // A read by index never uses the cache.
  void expect_reads_as_from_segments() {
    Store& store = world.store();
    std::vector<Entry> data = all_entries(store, kLog);
    std::erase_if(data, [](const Entry& entry) { return entry.header.kind != EntryKind::kData; });
    for (std::size_t i = 0; i < data.size(); ++i) {
      const auto read =
          store.read_from_offset(kLog, data[i].header.base_offset + i % 2, store.last(kLog), 1000);
      ASSERT_TRUE(read) << read.error().message;
      ASSERT_GE(read->size(), std::min<std::size_t>(4, data.size() - i));
      for (std::size_t k = 0; k < read->size(); ++k) {
        ASSERT_EQ((*read)[k].header, data.at(i + k).header);
        ASSERT_EQ((*read)[k].payload.text(), data.at(i + k).payload.text());
      }
    }
  }
  std::uint64_t cached_bytes() { return world.store().stats().read_cache_bytes; }

  World world;
  std::uint64_t made = 0;
};

TEST_F(ReadCacheTest, AConsumerThatIsBehindNeedsNoDisk) {
  open(1U << 20);
  fill(300);
  ASSERT_GT(world.store().first_in_memory(kLog), Index(200));
  const auto reads = world.disk().counters().reads;
  EXPECT_EQ(world.read_without_waiting(kLog, 1000).size(), 200U);
  EXPECT_EQ(world.disk().counters().reads, reads);
  expect_reads_as_from_segments();
}

TEST_F(ReadCacheTest, AnOldBatchThatIsReadPartByPartComesFromTheDiskOnce) {
  open(1U << 20);
  Store& store = world.store();
  store.set_has_consumers(kLog, false);
  const Entry large = data_entry(1, 1, 0, filler(40'000, 1), 10);
  store.append(kLog, std::span(&large, 1));
  world.flush();
  store.set_committed(kLog, Index(1));
  fill(300);
  ASSERT_GT(store.first_in_memory(kLog), Index(1));
  const auto reads_for = [&](std::int64_t offset) {
    const auto before = world.disk().counters().reads;
    EXPECT_EQ(store.read_from_offset(kLog, Offset(offset), store.last(kLog), 1000)->at(0).payload.text(),
              large.payload.text());
    return world.disk().counters().reads - before;
  };
  EXPECT_GT(reads_for(1), 0U);
  for (std::int64_t offset = 2; offset < 10; ++offset) EXPECT_EQ(reads_for(offset), 0U);
  store.upkeep();
  EXPECT_GT(reads_for(9), 0U);
}

TEST_F(ReadCacheTest, KeepsToItsBoundAndIsEmptyAfterHalfAMinute) {
  open(20'000);
  fill(300);
  EXPECT_GT(cached_bytes(), 10'000U);
  EXPECT_LE(cached_bytes(), 20'000U);
  expect_reads_as_from_segments();
  for (int second = 0; second < 35; ++second) {
    world.store().upkeep();
    world.scheduler().run_until([] { return false; }, 1'000'000);
  }
  EXPECT_EQ(cached_bytes(), 0U);
}

TEST_F(ReadCacheTest, ATimeAsAFollowerLeavesNoGap) {
  open(1U << 20);
  for (const bool leads : {true, false, true}) {
    world.store().set_has_consumers(kLog, leads);
    fill(150);
    EXPECT_EQ(cached_bytes() > 0, leads);
  }
  expect_reads_as_from_segments();
}

TEST_F(ReadCacheTest, CompactedRecordsAreGone) {
  open(1U << 20);
  fill(300);
  bool is_done = false;
  world.store().compact(kLog, {}, 1, std::make_unique<ByKey>(1, 0, true, 100),
                        [&](const Result<void, Error>& done) { is_done = done.has_value(); });
  world.scheduler().run_until([&] { return is_done; }, 600'000'000);
  ASSERT_TRUE(is_done);
  expect_reads_as_from_segments();
}

TEST_F(ReadCacheTest, ALogThatBeginsAnewHasOnlyItsNewBatches) {
  open(1U << 20);
  fill(150);
  HardState in_doubt;
  in_doubt.doubt.open = true;
  world.store().discard(kLog, in_doubt);
  fill(150);
  expect_reads_as_from_segments();
  world.store().remove(kLog);
  EXPECT_EQ(cached_bytes(), 0U);
}

}  // namespace
}  // namespace kontiki::storage
