// Reads that never wait for the device: pinned loads, their failures, and lookups by time that go on after a miss.
#include "storage/pins.h"

#include "unit/storage/segments.h"

#include <gtest/gtest.h>

#include <array>

namespace kontiki::storage {
namespace {

class PinnedReads : public SegmentTest {
 protected:
  // Repeats the read until it no longer misses.
  template <class Read>
  auto pinned(Read read) {
    const auto pins = std::make_shared<Pins>();
    auto got = read();
    for (calls = 1; calls < 1000 && !got && got.error().code == ErrorCode::kNotCached; ++calls) {
      if (const auto& piece = got.error().piece) world.store().load(*piece, [] {}, pins);
      world.settle();
      got = read();
    }
    return got;
  }
  auto read_from(Offset from) {
    return pinned(
        [&] { return world.store().read_from_offset(kLog, from, world.store().last(kLog), 1, Wait::kNo); });
  }
  // One segment of 2 MB whose first batch is the newest, so that its index helps no lookup behind that batch.
  void fill_falling() {
    world.options.segment_bytes = 64U << 20;
    Store& store = world.open();
    store.create(kLog);
    for (std::int64_t offset = 0; offset < 500; ++offset) {
      const auto index = static_cast<std::uint64_t>(offset + 1);
      const std::int64_t timestamp = offset == 0 ? 9000 : 2000 - offset;
      store.append(kLog, std::vector{data_entry(index, 1, offset, filler(4000, index), 1,
                                                offset == 400 ? 5000 : timestamp)});
      world.flush();
      store.set_committed(kLog, Index(index));
    }
    world.settle();
  }

  int calls = 0;
};

TEST_F(PinnedReads, SucceedAlthoughThePageCacheKeepsNothing) {
  world.open().create(kLog);
  fill(kLog, 300);
  world.disk().set_cold(1, 1);
  const auto before = world.disk().counters();
  for (const Entry& entry : model[kLog]) {
    if (entry.header.kind != EntryKind::kData) continue;
    const auto got = read_from(entry.header.base_offset);
    ASSERT_TRUE(got.has_value()) << got.error().message;
    EXPECT_EQ(*got, std::vector{entry});
  }
  EXPECT_GT(world.disk().counters().loads, before.loads);
  EXPECT_EQ(world.disk().counters().reads_that_may_wait, before.reads_that_may_wait);
}

TEST_F(PinnedReads, ReturnTheFailureOfTheirLoad) {
  fill_falling();
  for (const std::string& path : world.disk().files())
    if (path.ends_with(".seg")) world.disk().make_unreadable(path, 1000, 512);
  world.disk().set_cold(1, 1);
  const auto lost = read_from(Offset(0));
  ASSERT_FALSE(lost.has_value());
  EXPECT_EQ(lost.error().code, ErrorCode::kUnreadable);
  EXPECT_TRUE(read_from(Offset(100)).has_value());
}

TEST_F(PinnedReads, FindTheSameTimestampsAsReadsThatWait) {
  Store& store = world.open();
  store.create(kLog);
  fill(kLog, 400, true);
  world.disk().set_cold(1, 1);
  const auto expect_same = [](const auto& got, const auto& wanted) {
    ASSERT_TRUE(got.has_value()) << got.error().message;
    ASSERT_EQ(got->has_value(), wanted.value().has_value());
    if (!*got) return;
    EXPECT_EQ((*got)->header, (*wanted)->header);
  };
  const Offset end = store.next_offset(kLog);
  for (const Index last : {Index(400), Index(250), Index(3)})
    for (Offset from{0}; from <= end; from = from + 1 + end.value / 40) {
      SearchProgress progress;
      expect_same(pinned([&] { return store.find_max_timestamp(kLog, from, last, &progress); }),
                  store.find_max_timestamp(kLog, from, last));
      for (std::int64_t asked = 900; asked < 5100; asked += 350) {
        progress = {};
        expect_same(pinned([&] { return store.find_timestamp(kLog, asked, from, last, &progress); }),
                    store.find_timestamp(kLog, asked, from, last));
      }
    }
}

TEST_F(PinnedReads, ALongLookupTakesStepsAndReadsEachBatchAboutOnce) {
  fill_falling();
  Store& store = world.store();
  for (const bool is_newest : {true, false}) {
    const std::uint64_t before = world.disk().counters().bytes_read;
    SearchProgress progress;
    const auto got = pinned([&] {
      return is_newest ? store.find_max_timestamp(kLog, Offset(1), Index(500), &progress)
                       : store.find_timestamp(kLog, 3000, Offset(1), Index(500), &progress);
    });
    ASSERT_TRUE(got && *got);
    EXPECT_EQ((*got)->header.base_offset, Offset(400));
    EXPECT_GE(calls, 3);
    EXPECT_LT(world.disk().counters().bytes_read - before, store.size_bytes(kLog) * 3 / 2);
  }
}

Piece piece_of(const PinTable& table, const std::string& path) {
  return {.path = path, .asked = {10, 3}, .generation = table.generation()};
}

bool is_pinned(PinTable& table, const std::string& path) {
  std::array<std::byte, 2> into{};
  return table.read(path, 11, into, into.size()).has_value() && as_text(into) == "bc";
}

TEST(PinTable, ForgetsAFileThatIsReplaced) {
  PinTable table;
  const auto pins = std::make_shared<Pins>();
  const Piece outdated = piece_of(table, "a");
  for (const char* path : {"a", "b"}) table.add(pins, piece_of(table, path))->loaded = Slice::copy_of("abc");
  EXPECT_TRUE(is_pinned(table, "a"));
  table.forget("a");
  EXPECT_FALSE(is_pinned(table, "a"));
  EXPECT_TRUE(is_pinned(table, "b"));
  EXPECT_EQ(table.add(pins, outdated), nullptr);
}

TEST(PinTable, TakesRoomOnlyFromAnIdleReader) {
  PinTable table;
  std::vector<std::shared_ptr<Pins>> readers;
  std::vector<std::shared_ptr<Pin>> loading;
  for (std::size_t i = 0; i < PinTable::kReadersMax; ++i)
    loading.push_back(table.add(readers.emplace_back(std::make_shared<Pins>()), piece_of(table, "a")));
  const auto late = std::make_shared<Pins>();
  EXPECT_EQ(table.add(late, piece_of(table, "b")), nullptr);
  loading[3]->loaded = Slice::copy_of("abc");
  EXPECT_TRUE(is_pinned(table, "a"));
  EXPECT_NE(table.add(late, piece_of(table, "b")), nullptr);
  EXPECT_FALSE(is_pinned(table, "a"));
}

}  // namespace
}  // namespace kontiki::storage
