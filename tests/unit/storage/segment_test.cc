// Segments: committed entries leave the WAL for their segments, and are read back from there exactly.
#include "storage/segments/segment_format.h"
#include "unit/storage/segments.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <iterator>

namespace kontiki::storage {
namespace {

TEST_F(SegmentTest, AReadThatDoesNotWaitMissesNothing) {
  world.open().create(kLog);
  fill(kLog, 600);
  std::vector<Entry> data;
  std::ranges::copy_if(model[kLog], std::back_inserter(data),
                       [](const Entry& entry) { return entry.header.kind == EntryKind::kData; });
  world.disk().set_cold(1, 3);
  for (const std::size_t bytes_max : {1u, 700u, 1u << 20}) {
    EXPECT_EQ(world.read_without_waiting(kLog, bytes_max), data);
  }
  EXPECT_GT(world.disk().counters().loads, 100u);
}

TEST_F(SegmentTest, AnEntryMayBeLargerThanWhatIsReadAtOnce) {
  world.options.wal_file_bytes = 256 << 10;
  world.options.wal_bytes_max = 512 << 10;
  world.options.kept_payload_bytes_min = 1 << 20;
  Store& store = world.open();
  store.create(kLog);
  std::vector<Entry> expected;
  for (std::uint64_t index = 1; index <= 20; ++index) {
    const std::size_t bytes = index % 3 == 0 ? 100 : 150'000;
    expected.push_back(data_entry(index, 1, static_cast<std::int64_t>(index) - 1, filler(bytes, index)));
    store.append(kLog, std::span(&expected.back(), 1));
    world.flush();
    store.set_committed(kLog, Index(index));
    world.settle();
  }
  EXPECT_EQ(all_entries(store, kLog, 1), expected);
  world.disk().set_cold(1, 5);
  EXPECT_EQ(world.read_without_waiting(kLog, 1), expected);
  EXPECT_GT(world.disk().counters().loads, 0u);
}

TEST_F(SegmentTest, EntriesMoveAndStayTheSame) {
  world.open().create(kLog);
  fill(kLog, 1000);
  EXPECT_GT(segments_of(kLog), 10u);
  EXPECT_EQ(all_entries(world.store(), kLog), model[kLog]);
  EXPECT_EQ(all_entries(world.store(), kLog, 700), model[kLog]);
  for (int i = 0; i < 2; ++i) {
    Store& again = i == 0 ? world.restart_process() : world.restart_machine();
    EXPECT_EQ(all_entries(again, kLog), model[kLog]);
    const auto* found = world.found(7);
    ASSERT_NE(found, nullptr);
    EXPECT_FALSE(found->damage) << *found->damage;
    EXPECT_EQ(found->last, Index(1000));
    EXPECT_EQ(found->next_offset, model[kLog].back().header.next_offset());
    EXPECT_GT(found->committed, Index(800));
    EXPECT_EQ(found->configurations.size(), 40u);
    for (const auto& entry : model[kLog]) {
      ASSERT_EQ(again.term_at(kLog, entry.header.index), entry.header.term);
    }
  }
}

// A start cuts off what was never recorded. Unless something is synced after it, the cut goes when the power
// fails; and so does the index of a segment that only retention has completed.
TEST_F(SegmentTest, WhatWasCutOffASegmentMayComeBack) {
  world.open().create(kLog);
  fill(kLog, 300);
  world.stop();
  std::vector<std::string> paths = world.disk().files();
  std::erase_if(paths, [](const std::string& path) { return !path.ends_with(".seg"); });
  ASSERT_GT(paths.size(), 3u);
  paths.pop_back();  // all but the newest
  for (const auto& path : paths) {
    const auto file = world.disk().open(path, env::OpenMode::kWrite);
    // Sound entries from its end and a torn one.
    const std::vector<Slice> rest = {world.disk().contents(path)->sub(kSegmentHeaderBytes, 200)};
    ASSERT_TRUE((*file)->write(*(*file)->size(), rest));
    ASSERT_TRUE(world.disk().remove(path.substr(0, path.size() - 3) + "idx"));
  }
  Store& again = world.open();
  EXPECT_FALSE(world.found(7)->damage) << *world.found(7)->damage;
  EXPECT_EQ(all_entries(again, kLog), model[kLog]);
}

TEST_F(SegmentTest, EveryReadGivesTheSameWhereverTheEntriesStand) {
  world.open().create(kLog);
  fill(kLog, 400);
  const auto& entries = model[kLog];
  Prng prng(5);
  for (int i = 0; i < 2000; ++i) {
    const std::uint64_t first = 1 + prng.below(400);
    const std::uint64_t last = first + prng.below(401 - first);
    const std::size_t bytes_max = prng.below(4000);
    const auto got = world.store().read(kLog, Index(first), Index(last), bytes_max);
    ASSERT_TRUE(got.has_value()) << got.error().message;
    ASSERT_FALSE(got->empty());
    std::size_t bytes = 0;
    for (std::size_t k = 0; k < got->size(); ++k) {
      ASSERT_EQ((*got)[k], entries[first - 1 + k]);
      bytes += (*got)[k].payload.size();
    }
    ASSERT_TRUE(got->size() == 1 || bytes <= bytes_max);
    const std::size_t end = first - 1 + got->size();
    if (end < last) {
      ASSERT_GT(bytes + entries[end].payload.size(), bytes_max) << "stopped too early";
    }
  }
}

TEST_F(SegmentTest, OffsetsAreFoundAmongEntriesThatTakeNone) {
  world.open().create(kLog);
  fill(kLog, 400, true);
  const auto& entries = model[kLog];
  const std::int64_t end = entries.back().header.next_offset().value;
  Prng prng(6);
  for (std::int64_t offset = 0; offset < end; ++offset) {
    const std::int64_t asked = prng.chance(1, 2) ? offset : static_cast<std::int64_t>(prng.below(end));
    const auto got = world.store().read_from_offset(kLog, Offset(asked), Index(400), 1000);
    ASSERT_TRUE(got.has_value()) << got.error().message;
    ASSERT_FALSE(got->empty());
    std::int64_t next = got->front().header.base_offset.value;
    ASSERT_LE(next, asked);
    ASSERT_GT(got->front().header.next_offset().value, asked);
    for (const auto& entry : *got) {
      ASSERT_EQ(entry.header.kind, EntryKind::kData);
      ASSERT_EQ(entry.header.base_offset.value, next);
      ASSERT_EQ(entry, entries[entry.header.index.value - 1]);
      next = entry.header.next_offset().value;
    }
  }
  EXPECT_TRUE(world.store().read_from_offset(kLog, Offset(end), Index(400), 1000)->empty());
  EXPECT_EQ(world.store().read_from_offset(kLog, Offset(end + 1), Index(400), 1).error().code,
            ErrorCode::kNotFound);
  EXPECT_EQ(world.store().read(kLog, Index(401), Index(401), 1).error().code, ErrorCode::kNotFound);
}

TEST_F(SegmentTest, ASequentialReaderNeverReadsTheSameByteTwice) {
  world.open().create(kLog);
  fill(kLog, 1000);
  const auto before = world.disk().counters().bytes_read;
  std::int64_t offset = 0;
  std::uint64_t payload = 0;
  while (true) {
    const auto got = world.store().read_from_offset(kLog, Offset(offset), Index(1000), 64 << 10);
    ASSERT_TRUE(got.has_value());
    if (got->empty()) break;
    for (const auto& entry : *got) payload += entry.payload.size();
    offset = got->back().header.next_offset().value;
  }
  EXPECT_LT(world.disk().counters().bytes_read - before, payload * 2);
}

TEST_F(SegmentTest, TimestampsAreFoundAmongTheRecordsThatAreLeft) {
  world.open().create(kLog);
  fill(kLog, 400);
  const auto& entries = model[kLog];
  const std::int64_t end = entries.back().header.next_offset().value;
  const auto in_span = [&](const Entry& e, std::int64_t from, std::uint64_t last) {
    return e.header.kind == EntryKind::kData && e.header.next_offset() > Offset(from) &&
           e.header.index <= Index(last);
  };
  for (std::int64_t asked = 900; asked < 5100; asked += 7) {
    for (const std::int64_t from : {std::int64_t{0}, end / 3, end - 5}) {
      for (const std::uint64_t last : {400u, 250u, 3u}) {
        const auto got = world.store().find_timestamp(kLog, asked, Offset(from), Index(last));
        ASSERT_TRUE(got.has_value()) << got.error().message;
        const auto wanted = std::ranges::find_if(entries, [&](const Entry& e) {
          return in_span(e, from, last) && e.header.max_timestamp >= asked;
        });
        ASSERT_EQ(got->has_value(), wanted != entries.end()) << asked << " " << from << " " << last;
        if (wanted == entries.end()) continue;
        ASSERT_EQ((*got)->header, wanted->header);
        ASSERT_EQ((*got)->batch, wanted->payload);
      }
    }
  }
  constexpr LogId kUnordered{8};
  world.store().create(kUnordered);
  fill(kUnordered, 400, true);
  for (const LogId log_id : {kLog, kUnordered}) {
    for (std::uint64_t last = 1; last <= 400; ++last) {
      for (std::int64_t from = 0; from <= end; from += 1 + end / 50) {
        const auto got = world.store().find_max_timestamp(log_id, Offset(from), Index(last));
        ASSERT_TRUE(got.has_value());
        const Entry* wanted = nullptr;
        for (const Entry& e : model[log_id])
          if (in_span(e, from, last) &&
              (wanted == nullptr || e.header.max_timestamp > wanted->header.max_timestamp))
            wanted = &e;
        ASSERT_EQ(got->has_value(), wanted != nullptr) << log_id.value << " " << from << " " << last;
        if (wanted != nullptr) {
          ASSERT_EQ((*got)->header, wanted->header);
        }
      }
    }
  }
}

// A read of all of it, a GiB perhaps, would hold up every partition of the shard.
TEST_F(SegmentTest, TheNewestRecordOfALargeSegmentIsFoundByItsIndexAlsoAfterADeletion) {
  world.options.wal_file_bytes = 64 << 20;
  world.options.wal_bytes_max = 64 << 20;
  world.options.segment_bytes = 64 << 20;
  world.open().create(kLog);
  fill(kLog, 5000);
  world.store().close();
  Store& store = world.restart_machine();
  ASSERT_EQ(segments_of(kLog), 1u);
  const auto bytes_read_for = [&](Index newest) {
    const auto before = world.disk().counters().bytes_read;
    const auto got = store.find_max_timestamp(kLog, Offset(10), store.last(kLog));
    EXPECT_TRUE(got && *got && (*got)->header.index == newest);
    return world.disk().counters().bytes_read - before;
  };
  EXPECT_LT(bytes_read_for(Index(4999)), store.size_bytes(kLog) / 4);
  fill(kLog, 9);
  EXPECT_EQ(bytes_read_for(Index(5009)), 0u) << "it is in memory";
}

TEST_F(SegmentTest, TheWalAndTheMemoryStayBoundedUnderLoad) {
  Store& store = world.open();
  for (std::uint64_t g = 1; g <= 5; ++g) store.create(LogId(g));
  std::uint64_t index = 0;
  for (int turn = 0; turn < 2000; ++turn) {
    ++index;
    for (std::uint64_t g = 1; g <= 5; ++g) {
      store.append(LogId(g),
                   std::vector{data_entry(index, 1, static_cast<std::int64_t>(index) - 1, filler(100, g))});
    }
    bool done = false;
    store.flush([&] { done = true; });
    world.scheduler().run_until([&] { return done; }, 1'000'000);
    for (std::uint64_t g = 1; g <= 5; ++g) store.set_committed(LogId(g), Index(index));
    ASSERT_LE(store.stats().wal_bytes, 2 * world.options.wal_bytes_max + 3 * world.options.wal_file_bytes);
    ASSERT_LE(store.stats().tail_bytes, store.stats().wal_bytes);
  }
  world.settle();
  EXPECT_LE(store.stats().wal_bytes, world.options.wal_bytes_max + 2 * world.options.wal_file_bytes);
}

// A whole file at once would keep the disk from the flushes that clients wait for.
TEST_F(SegmentTest, EmptyingAFileIsSpreadOverWhatComesIn) {
  constexpr std::uint64_t kMiB = 1 << 20;
  world.options.wal_file_bytes = 16 * kMiB;
  world.options.wal_bytes_max = 24 * kMiB;
  world.options.segment_bytes = 64 * kMiB;
  world.options.kept_payload_bytes_min = kMiB;
  Store& store = world.open();
  store.create(kLog);
  std::uint64_t index = 0;
  const auto append_one = [&] {
    ++index;
    store.append(kLog, std::vector{data_entry(index, 1, static_cast<std::int64_t>(index) - 1,
                                              filler(kMiB / 4, index))});
    world.flush();
    store.set_committed(kLog, Index(index));
  };
  const auto moved = [&] { return index * kMiB / 4 - store.stats().tail_bytes; };
  while (store.stats().wal_bytes <= world.options.wal_bytes_max) append_one();
  world.settle();
  EXPECT_GT(moved(), 0u);
  EXPECT_LE(moved(), 2 * kMiB);
  for (int i = 0; i < 8; ++i) append_one();
  world.settle();
  EXPECT_GT(moved(), 3 * kMiB);
  EXPECT_LE(moved(), 7 * kMiB) << "two bytes for each that came in, and what one step takes";
  for (int second = 0; second < 8; ++second) {  // nothing comes in
    store.upkeep();
    world.settle();
  }
  EXPECT_GT(moved(), 15 * kMiB);
}

TEST_F(SegmentTest, AnUncommittedGroupDoesNotPinTheWal) {
  Store& store = world.open();
  store.create(LogId(1));
  store.set_hard_state(LogId(1), {Term(9), NodeId(4)});
  const std::vector<Entry> stuck = {data_entry(1, 1, 0, "stuck one"), data_entry(2, 9, 1, "stuck two")};
  store.append(LogId(1), stuck);
  store.create(LogId(2));
  world.flush();
  store.create(kLog);
  fill(kLog, 1000);
  EXPECT_LE(store.stats().wal_bytes, world.options.wal_bytes_max + 2 * world.options.wal_file_bytes);
  EXPECT_FALSE(world.disk().exists(std::string(World::kDir) + "/wal/00000000000000000001.wal"));
  EXPECT_EQ(segments_of(LogId(1)), 0u) << "an uncommitted entry stands in a segment";
  Store& again = world.restart_machine();
  EXPECT_EQ(all_entries(again, LogId(1)), stuck);
  EXPECT_EQ(world.found(1)->hard_state, (HardState{Term(9), NodeId(4)}));
  EXPECT_TRUE(again.has(LogId(2)));
  EXPECT_EQ(world.found(1)->committed, Index(0));
}

TEST_F(SegmentTest, DescriptorsStayBounded) {
  world.options.open_files_max = 8;
  Store& store = world.open();
  for (std::uint64_t g = 1; g <= 40; ++g) store.create(LogId(g));
  for (int round = 0; round < 30; ++round) {
    for (std::uint64_t g = 1; g <= 40; ++g) fill(LogId(g), 1);
  }
  for (std::uint64_t g = 1; g <= 40; ++g) EXPECT_EQ(all_entries(store, LogId(g)), model[LogId(g)]);
  EXPECT_LE(store.stats().open_files, 8u);
  // The cache, the WAL's file, and those that wait for a sync.
  EXPECT_LE(world.disk().counters().files_open_max, 8u + 2u + 24u);
}

TEST_F(SegmentTest, AGroupThatNeverLeftTheWalHasNoFile) {
  Store& store = world.open();
  for (std::uint64_t g = 1; g <= 100; ++g) store.create(LogId(g));
  world.flush();
  world.settle();
  store.close();
  for (const auto& path : world.disk().files()) EXPECT_EQ(path.find("groups/"), std::string::npos) << path;
}

TEST_F(SegmentTest, CloseMovesWhatIsLargeAndTheNextStartFindsAll) {
  world.options.wal_file_bytes = 64 << 20;
  world.options.wal_bytes_max = 64 << 20;
  world.options.segment_bytes = 1 << 20;
  world.open().create(kLog);
  fill(kLog, 3000);
  EXPECT_EQ(segments_of(kLog), 0u);
  world.store().close();
  EXPECT_EQ(segments_of(kLog), 1u);
  Store& again = world.restart_machine();
  EXPECT_EQ(world.found(7)->committed, Index(3000));
  EXPECT_EQ(all_entries(again, kLog), model[kLog]);
}

TEST_F(SegmentTest, ResetDropsSegmentsAndStartsAnew) {
  world.open().create(kLog);
  fill(kLog, 500);
  world.store().reset(kLog, {Index(100), Term(60), Offset(7000)});
  EXPECT_EQ(world.store().last(kLog), Index(100));
  world.store().append(kLog, std::vector{data_entry(101, 60, 7000, "new")});
  world.flush();
  EXPECT_EQ(segments_of(kLog), 0u);
  model[kLog].clear();
  for (std::uint64_t i = 102; i < 600; ++i) {
    world.store().append(
        kLog, std::vector{data_entry(i, 60, 7000 + static_cast<std::int64_t>(i) - 101, "n" + filler(60, i))});
    world.store().set_committed(kLog, Index(i - 1));
    world.flush();
  }
  world.settle();
  Store& again = world.restart_machine();
  EXPECT_EQ(again.start(kLog), (LogStart{Index(100), Term(60), Offset(7000)}));
  const auto entries = all_entries(again, kLog);
  ASSERT_EQ(entries.size(), 499u);
  EXPECT_EQ(entries[0].payload.text(), "new");
  EXPECT_EQ(entries[498].payload.text().substr(1), filler(60, 599));
}

TEST_F(SegmentTest, RemoveLeavesNoFile) {
  world.open().create(kLog);
  world.store().create(LogId(8));
  fill(kLog, 300);
  bool saved = false;
  world.store().save_snapshot(LogId(8), Index(0), Slice::copy_of("s"), [&] { saved = true; });
  world.settle();
  EXPECT_TRUE(saved);
  world.store().remove(kLog);
  world.store().remove(LogId(8));
  world.flush();
  for (const auto& path : world.disk().files()) EXPECT_EQ(path.find("groups/"), std::string::npos) << path;
  EXPECT_FALSE(world.restart_machine().has(kLog));
}

TEST_F(SegmentTest, IndexesPast31Bits) {
  Store& store = world.open();
  store.create(kLog);
  const std::uint64_t base = (std::uint64_t{1} << 31) - 100;
  store.reset(kLog, {Index(base), Term(1), Offset(static_cast<std::int64_t>(base))});
  std::vector<Entry> entries;
  for (std::uint64_t i = 1; i <= 400; ++i) {
    entries.push_back(data_entry(base + i, 1, static_cast<std::int64_t>(base + i - 1), filler(100, i)));
    store.append(kLog, std::span(&entries.back(), 1));
    world.flush();
    store.set_committed(kLog, Index(base + i));
  }
  world.settle();
  EXPECT_GT(segments_of(kLog), 3u);
  EXPECT_EQ(all_entries(world.restart_machine(), kLog), entries);
}

// An index may be lost with the power. Who starts the broker has to hear that the disk is full, not that it
// is broken.
TEST_F(SegmentTest, AnIndexThatFindsNoRoomIsNoFailureOfTheDisk) {
  world.open().create(kLog);
  fill(kLog, 300);
  world.stop();
  std::size_t removed = 0;
  for (const auto& path : world.disk().files())
    if (path.ends_with(".idx")) removed += world.disk().remove(path) ? 1 : 0;
  ASSERT_GT(removed, 1u);
  world.disk().set_capacity(world.disk().bytes_used());
  const auto opened = world.try_open();
  ASSERT_FALSE(opened);
  EXPECT_EQ(opened.error().code, ErrorCode::kNoSpace) << opened.error().message;
  // Unless the process before left something to be removed: that is the room.
  const std::string leftover = std::string(World::kDir) + "/discarded/1";
  world.disk().set_capacity(std::nullopt);
  ASSERT_TRUE((*world.disk().open(leftover, env::OpenMode::kCreate))
                  ->write(0, std::vector{Slice::copy_of(std::string(100'000, 'x'))}));
  world.disk().set_capacity(world.disk().bytes_used());
  EXPECT_EQ(all_entries(world.open(), kLog), model[kLog]);
}

TEST(Segments, StayInMemoryOnlyWhileSomebodyReadsThem) {
  World world;
  make_small(world);
  Store& store = world.open();
  store.create(kLog);
  std::uint64_t index = 0;
  const auto write = [&](int count, bool reading) {
    const auto before = world.disk().counters().cache_drops;
    for (int i = 0; i < count; ++i) {
      ++index;
      store.append(
          kLog, std::vector{data_entry(index, 1, static_cast<std::int64_t>(index) - 1, filler(400, index))});
      world.flush();
      store.set_committed(kLog, Index(index));
      world.settle();
      // The one reads far behind, the other what was just written.
      EXPECT_TRUE(store.read_from_offset(kLog, Offset(reading ? 1 : index - 1), Index(index), 1).has_value());
    }
    return world.disk().counters().cache_drops - before;
  };
  EXPECT_GT(write(300, false), 5u);
  write(50, true);
  EXPECT_EQ(write(300, true), 0u) << "what is read was dropped from memory";
  write(100, false);
  EXPECT_GT(write(300, false), 5u) << "nobody reads any more";
}

}  // namespace
}  // namespace kontiki::storage
