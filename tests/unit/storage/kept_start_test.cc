// Where the replicas share their start, no repair, fetch or rewrite makes a log begin at a later offset.
#include "unit/storage/compaction.h"
#include "unit/storage/held.h"
#include "unit/storage/mending.h"

namespace kontiki::storage {
namespace {

class RepairedStart : public MendingTest {
 protected:
  static constexpr SegmentRepair::Origin kHeldPeer{.is_held = true, .keeps_start = true};

  void hold_front() {
    store().hold(kLog, Index(100));
    world.flush();
  }
  // The peer has only these entries of the gap.
  SegmentRepair::Supplied supply_gap(std::vector<Entry> entries) {
    const LostEntries lost = segment_repair().wanted(kLog, Index(0)).value().entries;
    const auto supplied =
        segment_repair().supply(kLog, {lost.first - 1, lost.last, std::move(entries)}, kHeldPeer);
    run_seconds(2);
    return supplied;
  }
};

TEST_F(RepairedStart, StaysAlthoughThePeerNeedsTheFirstEntriesNoMore) {
  hold_front();
  destroy_header(1);
  scrub();
  EXPECT_EQ(supply_gap({entry(4)}), SegmentRepair::Supplied::kTaken);
  EXPECT_FALSE(segment_repair().damage_of(kLog));
  world.restart_machine();
  EXPECT_EQ(store().held_start(kLog).next_offset, Offset(0));
  EXPECT_EQ(store().read_held_records(kLog, Offset(0), 1).value().entries, std::vector{entry(4)});
}

TEST_F(RepairedStart, AFirstEntryThatThePeerHasIsNotReplaced) {
  hold_front();
  destroy_header(1);
  scrub();
  EXPECT_EQ(supply_gap({entry(1), entry(4)}), SegmentRepair::Supplied::kTaken);
  EXPECT_EQ(store().read_held(kLog, Index(1), Index(4), 1u << 20).value().entries,
            (std::vector{entry(1), entry(4)}));
}

TEST_F(RepairedStart, APeersPlaceholderDoesNotReplaceAnEntryOfTheRaftLog) {
  flip(13);
  scrub();
  const EntryHeader& lost = entry(13).header;
  for (const Term term : {lost.term, Term(0)})
    EXPECT_EQ(supply_gap({placeholder_behind({Index(12), term, lost.base_offset})}),
              SegmentRepair::Supplied::kOtherVersion);
  EXPECT_EQ(supply_gap({entry(13)}), SegmentRepair::Supplied::kTaken);
  expect_whole();
}

TEST_F(RepairedStart, APeersHeldFileSuppliesTheStartOfATerm) {
  destroy_header(20);
  scrub();
  ASSERT_EQ(entry(20).header.kind, EntryKind::kTermStart);
  EXPECT_EQ(supply(entry(20), kHeldPeer), SegmentRepair::Supplied::kTaken);
  EXPECT_TRUE(reads(20));
}

class KeptStart : public HeldTest {
 protected:
  static constexpr LogStart kOffered{Index(3000), Term(1), Offset(3000)};

  KeptStart() { filter->shares_start = true; }
  void clean(Offset shared_start) {
    HoldRule shared = rule();
    shared.retention.below = shared_start;
    shared.retention.agreed_below = kOffered.next_offset;
    shared.applied = kOffered.index;
    for (int seconds = 0; seconds < 10; ++seconds) {
      store().clean_held(kLog, shared, [](const Result<void, Error>& done) { EXPECT_TRUE(done); });
      world.scheduler().run_for(1'000'000);
    }
  }
  // The follower's own entries are all below the shared start, and the leader has only these behind them.
  void fetch(Offset shared_start, std::vector<Entry> entries) {
    store().begin_fetch(kLog, kOffered.index);
    clean(shared_start);
    store().add_fetched(
        kLog, {store().fetched_to(kLog), kOffered.index, std::move(entries)}, true,
        [](const Result<void, Error>& done) { EXPECT_TRUE(done); }, true);
    world.settle();
    clean(shared_start);
    store().reset(kLog, kOffered, true);
    world.flush();
    clean(shared_start);
    world.restart_machine();
  }
};

TEST_F(KeptStart, AFollowerThatFetchesOnlyLaterJobsBeginsAtTheSharedStart) {
  fill(300);
  filter->needed = {1999};
  fetch(Offset(500), {job(2000)});
  EXPECT_LE(store().held_start(kLog).next_offset, Offset(500));
  EXPECT_EQ(held_offsets(store()), filter->needed);
}

TEST_F(KeptStart, AFollowerThatFetchesNothingKeepsAFileUntilTheSharedStartHasPassed) {
  fill(300);
  fetch(Offset(500), {});
  EXPECT_LE(store().held_start(kLog).next_offset, Offset(500));
  clean(kOffered.next_offset);
  EXPECT_FALSE(store().has_held(kLog));
}

TEST_F(KeptStart, AnEmptyFollowerBeginsWhereItsLeaderDoes) {
  store().save_snapshot(kLog, kOffered.index, Slice(), [] {});
  world.settle();
  filter->needed = {1999};
  fetch(Offset(0), {job(2000)});
  EXPECT_EQ(store().held_start(kLog).next_offset, Offset(1999));
}

TEST_F(KeptStart, ARewrittenFileKeepsItsFirstOffsetAndIsNotRewrittenAgain) {
  job_bytes = [](std::uint64_t index) { return index == 10 ? 1 : 400; };
  fill(300);
  filter->needed = {9};
  store().hold(kLog, Index(300));
  clean(Offset(2));
  EXPECT_EQ(store().held_start(kLog).next_offset, Offset(0));
  EXPECT_EQ(held_offsets(store()), filter->needed);
  const auto rewritten = files(".held");
  ASSERT_EQ(rewritten.size(), 1U);
  clean(Offset(2));
  EXPECT_EQ(files(".held"), rewritten);
}

TEST_F(KeptStart, ACompactedFileKeepsItsPlaceholder) {
  fill(300);
  filter->needed = {1999};
  fetch(Offset(500), {job(2000)});
  const auto fetched = files(".held");
  store().compact(
      kLog, {.is_only_held = true}, wall_ms, std::make_unique<ByKey>(wall_ms, 0),
      [](const Result<void, Error>& done) { EXPECT_TRUE(done); }, filter);
  clean(Offset(500));
  ASSERT_NE(files(".held"), fetched);
  EXPECT_LE(store().held_start(kLog).next_offset, Offset(500));
}

// A mirror's copy has no placeholder, so its first batch has to keep the earliest offset.
TEST_F(KeptStart, ACompactedFileWithoutAPlaceholderKeepsItsFirstBatch) {
  struct OnlyFillers final : RecordFilter {
    Needed needed_in(const EntrySpan&) const override { return {.count = 1}; }
    Left sift(const Entry& entry, bool) const override {
      return {.payload = entry.payload, .is_filler = true};
    }
  };
  fill(300);
  store().hold(kLog, Index(300));
  world.flush();
  store().compact(
      kLog, {.is_only_held = true}, wall_ms, std::make_unique<ByKey>(wall_ms, 0),
      [](const Result<void, Error>& done) { EXPECT_TRUE(done); }, std::make_shared<OnlyFillers>());
  world.scheduler().run_for(10'000'000);
  world.restart_machine();
  EXPECT_EQ(store().held_start(kLog).next_offset, Offset(0));
  EXPECT_TRUE(held_offsets(store()).contains(0));
  EXPECT_FALSE(held_offsets(store()).contains(1));
}

}  // namespace
}  // namespace kontiki::storage
