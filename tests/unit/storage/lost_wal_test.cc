// No state names the held segments of a log any more. The log must keep their needed entries, or count as damaged.
#include "storage/segments/segment_format.h"
#include "storage/wal/wal_format.h"
#include "unit/storage/held.h"

#include <map>
#include <string>

namespace kontiki::storage {
namespace {

class LostWal : public HeldTest {
 protected:
  // A segment has 36 entries, and the start passes five segments.
  static constexpr Index kStart{180};
  static constexpr Index kFetchedTo{600};

  void fill_and_need(std::initializer_list<std::pair<int, int>> ranges) {
    store().write_notes();
    fill(300);
    for (const auto& [from, to] : ranges)
      for (std::int64_t offset = from; offset < to; ++offset) filter->needed.insert(offset);
  }
  void clean_and_stop() {
    upkeep(4);
    ASSERT_EQ(store().start(kLog).index, kStart);
    store().close();
    world.stop();
  }
  // These segments stay as they were written. Those behind each of them go.
  void hold_whole_segments() {
    fill_and_need({{0, 35}, {112, 140}});
    clean_and_stop();
    ASSERT_EQ(files(".held").size(), 0U);
  }
  void hold_rewritten_segment() {
    fill_and_need({{3, 5}, {50, 52}, {130, 131}});
    clean_and_stop();
    ASSERT_EQ(files(".held").size(), 1U);
  }
  // Returns the files of these segments, counted from 0.
  std::map<std::string, Slice> files_of(std::initializer_list<std::size_t> segments) {
    std::map<std::string, Slice> contents;
    for (const std::string_view suffix : {".seg", ".idx"})
      for (const std::size_t nth : segments)
        contents.emplace(files(suffix).at(nth), *world.disk().contents(files(suffix).at(nth)));
    return contents;
  }
  void remove(std::string_view suffix) {
    for (const std::string& path : files(suffix)) ASSERT_TRUE(world.disk().remove(path).has_value());
  }
  void write(const std::string& path, const Slice& bytes) {
    const auto file = world.disk().open(path, env::OpenMode::kCreate);
    ASSERT_TRUE(file && (*file)->truncate(0) && (*file)->write(0, {&bytes, 1}));
  }
  void damage_wal_from(std::size_t first_byte) {
    for (const std::string& path : files(".wal"))
      for (std::size_t at = first_byte, size = size_of(path); at < size; ++at)
        world.disk().flip_bit(path, at, 0);
  }
  std::size_t size_of(const std::string& path) { return world.disk().contents(path)->size(); }
  void fetch(std::uint64_t to, const std::vector<Entry>& more = {}) {
    HeldPiece piece{.after = store().fetched_to(kLog), .reached = Index(to), .entries = {}};
    for (std::uint64_t index = piece.after.value + 1; index <= to; ++index)
      if (filter->needed.contains(static_cast<std::int64_t>(index) - 1)) piece.entries.push_back(job(index));
    piece.entries.insert(piece.entries.end(), more.begin(), more.end());
    store().add_fetched(kLog, piece, Index(to) == kFetchedTo,
                        [](const Result<void, Error>& added) { EXPECT_TRUE(added.has_value()); });
    world.settle();
  }
  void remove_live_segments() {
    for (const std::string_view suffix : {".seg", ".idx"})
      for (const std::string& path : files(suffix))
        if (std::stoull(path.substr(path.rfind('/') + 1)) > kStart.value) remove(path);
  }
  // `kontiki recover` needs the held files of a damaged log.
  void expect_damage() {
    const auto held = files(".held");
    world.open();
    EXPECT_NE(world.found(kLog.value)->damage, std::nullopt);
    EXPECT_EQ(files(".held"), held);
  }
  void expect_needed_entries(Index start = kStart) {
    world.open();
    ASSERT_NE(world.found(kLog.value), nullptr);
    ASSERT_EQ(world.found(kLog.value)->damage, std::nullopt);
    EXPECT_EQ(store().start(kLog), (LogStart{start, Term(start == Index(0) ? 0 : 1),
                                             Offset(static_cast<std::int64_t>(start.value))}));
    expect_all_needed(store());
  }
};

TEST_F(LostWal, HeldSegmentsOutliveMissingFiles) {
  hold_whole_segments();
  remove(".wal");
  expect_needed_entries();
}

TEST_F(LostWal, HeldSegmentsOutliveUnreadableFiles) {
  hold_whole_segments();
  damage_wal_from(0);
  expect_needed_entries();
}

TEST_F(LostWal, HeldSegmentsOutliveASecondSalvage) {
  store().mark_flushes();
  hold_whole_segments();
  remove(".wal");
  world.open().close();
  world.stop();
  damage_wal_from(kWalFileHeaderBytes);
  expect_needed_entries();
}

TEST_F(LostWal, HeldSegmentsOutliveAllFilesButOneOfAnOldVersion) {
  world.flush();
  const std::string old_path = files(".wal").at(0);
  const Slice old_bytes = *world.disk().contents(old_path);
  store().mark_flushes();
  hold_whole_segments();
  remove(".wal");
  write(old_path, old_bytes);
  expect_needed_entries();
}

TEST_F(LostWal, AWholeSegmentNeedsNoIndex) {
  hold_whole_segments();
  remove(".wal");
  ASSERT_TRUE(world.disk().remove(files(".idx").at(0)).has_value());
  expect_needed_entries();
}

TEST_F(LostWal, ARewrittenSegmentNeedsNoIndex) {
  hold_rewritten_segment();
  remove(".wal");
  remove(".hidx");
  expect_needed_entries();
}

TEST_F(LostWal, ARewrittenSegmentNeedsNoHeader) {
  hold_rewritten_segment();
  remove(".wal");
  world.disk().flip_bit(files(".held").at(0), 30, 0);
  expect_needed_entries();
}

TEST_F(LostWal, ADamagedEndWithoutAnIndexIsDamage) {
  hold_rewritten_segment();
  remove(".wal");
  remove(".hidx");
  const std::string path = files(".held").at(0);
  world.disk().flip_bit(path, size_of(path) - 1, 0);
  expect_damage();
}

// A power loss can bring back what was cut off a segment.
TEST_F(LostWal, StrayBytesBeforeTheNextSegmentAreNoDamage) {
  fill_and_need({{0, 72}});
  clean_and_stop();
  remove(".wal");
  remove(files(".idx").at(0));
  const std::string path = files(".seg").at(0);
  write(path, Slice::copy_of(std::string(world.disk().contents(path)->text()) + std::string(100, 'x')));
  expect_needed_entries();
}

TEST_F(LostWal, AnUnfinishedCopyReplacesNothing) {
  fill_and_need({{3, 5}, {50, 52}, {130, 131}});
  const auto sources = files_of({0, 1, 3});
  clean_and_stop();
  for (const auto& [path, bytes] : sources) write(path, bytes);
  remove(".wal");
  remove(".hidx");
  const std::string copy = files(".held").at(0);
  write(copy, world.disk().contents(copy)->sub(0, size_of(copy) - 2 * (kSegmentEntryBytes + job_bytes(1))));
  expect_needed_entries();
}

TEST_F(LostWal, AReplacedSegmentThatIsBackDoesNotHideTheCopy) {
  fill_and_need({{3, 5}, {170, 171}});
  const auto source = files_of({4});
  clean_and_stop();
  ASSERT_EQ(files(".held").size(), 1U);
  for (const auto& [path, bytes] : source) write(path, bytes);
  remove(".wal");
  expect_needed_entries();
}

TEST_F(LostWal, AQuietQueueStartsBehindItsLastCopy) {
  fill_and_need({{0, 35}, {50, 52}, {130, 131}});
  clean_and_stop();
  remove(".wal");
  remove_live_segments();
  expect_needed_entries(Index(131));
}

TEST_F(LostWal, AQuietQueueThatWasOnceRefilledKeepsItsCopy) {
  hold_rewritten_segment();
  remove(".wal");
  remove_live_segments();
  ASSERT_TRUE(world.disk().make_dirs(std::string(World::kDir) + "/damaged/7.refilled").has_value());
  expect_needed_entries(Index(131));
}

TEST_F(LostWal, AQuietQueueKeepsItsCopyBesideASource) {
  fill_and_need({{3, 5}, {170, 171}});
  const auto source = files_of({4});
  clean_and_stop();
  remove(".wal");
  remove_live_segments();
  for (const auto& [path, bytes] : source) write(path, bytes);
  expect_needed_entries(Index(171));
}

TEST_F(LostWal, IndexesOfReplacedSegmentsDoNoHarm) {
  fill_and_need({{3, 5}, {170, 171}});
  const auto sources = files_of({0, 4});
  clean_and_stop();
  remove(".wal");
  remove(".hidx");
  for (const auto& [path, bytes] : sources)
    if (path.ends_with(".idx")) write(path, bytes);
  expect_needed_entries();
}

TEST_F(LostWal, AWholeSegmentBeforeACopyNeedsNoIndex) {
  fill_and_need({{0, 35}, {50, 52}, {130, 131}});
  clean_and_stop();
  remove(".wal");
  remove(".idx");
  expect_needed_entries();
}

TEST_F(LostWal, ACopyOfWhichOnlyTheIndexIsLeftIsDamage) {
  hold_rewritten_segment();
  remove(".wal");
  remove(".held");
  const auto read = world.open().read_held_records(kLog, Offset(3), kSegment);
  EXPECT_TRUE(!read && read.error().is_damage());
}

TEST_F(LostWal, ALostCopyThatReachedBeyondTheStartIsDamage) {
  fill_and_need({{3, 5}, {170, 171}});
  const auto source = files_of({4});
  clean_and_stop();
  for (const auto& [path, bytes] : source) write(path, bytes);
  remove(".wal");
  remove(".held");
  expect_damage();
}

TEST_F(LostWal, ACopyWithoutAReadableEntryIsDamage) {
  hold_rewritten_segment();
  remove(".wal");
  remove(".hidx");
  for (std::size_t at = 0; at < kSegmentEntryBytes; ++at)
    world.disk().flip_bit(files(".held").at(0), kSegmentHeaderBytes + at, 0);
  expect_damage();
}

TEST_F(LostWal, ASegmentOfWhichOnlyTheIndexIsLeftIsDamage) {
  fill_and_need({});
  world.stop();
  remove(".wal");
  remove(files(".seg").at(0));
  const auto read = world.open().read(kLog, Index(1), Index(1), kSegment);
  EXPECT_TRUE(!read && read.error().is_damage());
}

TEST_F(LostWal, ADamagedHeaderBehindTheStartCostsNoHeldSegment) {
  hold_whole_segments();
  remove(".wal");
  const auto segments = files(".seg");
  world.disk().flip_bit(segments.at(2), 30, 0);
  expect_damage();
  EXPECT_EQ(files(".seg"), segments);
}

TEST_F(LostWal, APlaceholderDoesNotTellTheStart) {
  fill_and_need({{320, 321}, {330, 331}});
  store().begin_fetch(kLog, kFetchedTo);
  fetch(kFetchedTo.value, {placeholder_behind({Index(349), Term(1), Offset(349)})});
  world.stop();
  remove(".wal");
  expect_needed_entries(Index(331));
}

TEST_F(LostWal, AnOpenFetchedFileDoesNotTellTheStart) {
  fill_and_need({{320, 321}, {330, 331}});
  store().begin_fetch(kLog, kFetchedTo);
  fetch(400);
  world.stop();
  ASSERT_EQ(files(".held").size(), 1U);
  remove(".wal");
  expect_needed_entries(Index(0));
}

TEST_F(LostWal, AStateThatIsOlderThanACopyDoesNotCostTheCopy) {
  fill_and_need({{3, 5}, {50, 52}, {130, 131}});
  hold();
  world.flush();
  std::map<std::string, Slice> old_files;
  for (const std::string& path : files(".wal")) old_files.emplace(path, *world.disk().contents(path));
  clean_and_stop();
  ASSERT_EQ(files(".held").size(), 1U);
  remove(".wal");
  for (const auto& [path, bytes] : old_files) write(path, bytes);
  expect_damage();
}

class LostWalAfterPowerLoss : public LostWal, public testing::WithParamInterface<int> {};

TEST_P(LostWalAfterPowerLoss, NeededEntriesOutliveEachStepOfTheCleaning) {
  fill_and_need({{0, 35}, {50, 52}, {130, 131}});
  hold();
  world.flush();
  begin_cleaning();
  int steps = 0;
  world.scheduler().run_until([&] { return steps++ >= GetParam(); }, 4'000'000);
  world.stop();
  world.disk().power_loss();
  remove(".wal");
  world.open();
  ASSERT_EQ(world.found(kLog.value)->damage, std::nullopt);
  EXPECT_GT(store().last(kLog), kStart);
  expect_all_needed(store());
}

TEST_P(LostWalAfterPowerLoss, NoDroppedFetchedFileIsBackWithoutThoseBeforeIt) {
  fill_and_need({{300, 590}});
  store().begin_fetch(kLog, kFetchedTo);
  for (std::uint64_t to = 360; to <= kFetchedTo.value; to += 60) fetch(to);
  ASSERT_GT(files(".held").size(), 3U);
  fill(1);
  ASSERT_EQ(files(".held").size(), 0U);
  world.stop();
  Prng prng(static_cast<std::uint64_t>(GetParam()));
  world.disk().power_loss(prng);
  remove(".wal");
  world.open();
  ASSERT_EQ(world.found(kLog.value)->damage, std::nullopt);
  expect_all_needed(store());
}

INSTANTIATE_TEST_SUITE_P(Steps, LostWalAfterPowerLoss, testing::Range(0, 21));

}  // namespace
}  // namespace kontiki::storage
