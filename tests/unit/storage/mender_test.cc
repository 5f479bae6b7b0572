// Damage in a segment costs only the damaged entries, and sound copies of these make the segment whole.
#include "unit/storage/mending.h"

#include <gmock/gmock.h>

namespace kontiki::storage {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using Mend = MendingTest;

TEST_F(Mend, ADamagedPayloadCostsOnlyItsEntry) {
  flip(43);
  EXPECT_FALSE(reads(43));
  world.settle();
  EXPECT_THAT(unreadable(), ElementsAre(43));
  const EntryHeader& lost = entry(43).header;
  EXPECT_THAT(segment_repair().damage_of(kLog)->missing,
              ElementsAre(LostEntries{Index(43), Index(43), lost.base_offset, lost.next_offset()}));
  EXPECT_EQ(supply_all(), 1U);
  expect_whole();
}

TEST_F(Mend, AReaderStopsAtLostOffsetsAndNeverSkipsThem) {
  flip(43);
  scrub();
  const EntryHeader& lost = entry(43).header;
  const auto from = [&](Offset offset, Index last = Index(200)) {
    return store().read_from_offset(kLog, offset, last, 1 << 20);
  };
  EXPECT_EQ(from(entry(41).header.base_offset)->back(), entry(42));
  EXPECT_EQ(from(lost.base_offset).error().code, ErrorCode::kDamaged);
  EXPECT_EQ(from(lost.next_offset())->front(), entry(44));
  EXPECT_THAT(*from(lost.next_offset(), Index(43)), IsEmpty());
  EXPECT_EQ(from(lost.base_offset).error().code, ErrorCode::kDamaged) << "the read before has left a hint";
}

TEST_F(Mend, AnyBitOfAHeaderIsCorrectedWithoutAPeer) {
  for (unsigned bit = 0; bit < 8 * kSegmentEntryBytes; bit += 3) {
    SCOPED_TRACE(bit);
    flip(44, bit / 8, bit % 8);
    segment_repair().suspect({.log_id = kLog, .from = Index(44), .to = Index(44)});
    world.settle();
    ASSERT_FALSE(segment_repair().damage_of(kLog));
    ASSERT_TRUE(reads(44));
  }
  expect_whole();
}

// One flipped bit of the length leads exactly to the forged entry.
TEST_F(Mend, AnEntryThatAProducerHasForgedIsNotBelieved) {
  const std::int64_t offset = model[kLog].back().header.next_offset().value;
  const Entry forged = data_entry(202, 21, offset + 1, "forged");
  std::string payload(256 + 128, 'x');
  encode_segment_entry(kLog, forged, reinterpret_cast<std::byte*>(payload.data()) + 256);
  payload.replace(256 + kSegmentEntryBytes, 6, "forged");
  for (const Entry& next : {data_entry(201, 21, offset, payload), data_entry(202, 21, offset + 1, "true")}) {
    model[kLog].push_back(next);
    store().append(kLog, std::span(&next, 1));
  }
  fill(kLog, 100);
  flip(201, 4, 7);
  scrub();
  EXPECT_EQ(supply_all(), 0U);
  expect_whole();
}

TEST_F(Mend, ACopyOfTheEntryWithADestroyedHeaderLeadsToItsNeighbours) {
  destroy_header(42);
  scrub();
  ASSERT_FALSE(reads(43));
  ASSERT_EQ(supply(entry(42)), SegmentRepair::Supplied::kTaken);
  segment_repair().look_again(kLog);
  run_seconds(2);
  expect_whole();
}

TEST_F(Mend, AnEntryOfAnotherTermIsRefused) {
  flip(43);
  scrub();
  Entry stale = entry(43);
  stale.header.term = Term(1);
  EXPECT_EQ(supply(stale), SegmentRepair::Supplied::kOtherEntry);
  EXPECT_FALSE(reads(43));
}

TEST_F(Mend, ACompactedLogTakesOnlyTheVersionThatItHad) {
  flip(43);
  scrub();
  const Entry other{entry(43).header, Slice::copy_of("with a deleted key")};
  EXPECT_EQ(supply(other, {.is_compacted = true}), SegmentRepair::Supplied::kOtherVersion);
  EXPECT_EQ(supply(other, {.is_held = true}), SegmentRepair::Supplied::kOtherVersion);
  EXPECT_EQ(segment_repair().supply(kLog, {Index(42), Index(43), {}}, {.is_held = true}),
            SegmentRepair::Supplied::kOtherVersion);
  EXPECT_EQ(supply(entry(43), {.is_compacted = true}), SegmentRepair::Supplied::kTaken);
  run_seconds(2);
  expect_whole();
}

TEST_F(Mend, AnEntryWithoutACopyKeepsTheOldFileAndItsNeighboursAreServed) {
  flip(43);
  flip(44);
  scrub();
  ASSERT_EQ(supply(entry(44)), SegmentRepair::Supplied::kTaken);
  run_seconds(3);
  EXPECT_THAT(unreadable(), ElementsAre(43));
  EXPECT_EQ(segment_repair().mended_count(), 0U);
}

TEST_F(Mend, AStartKeepsALogWithADamagedEntryAndNoIndex) {
  const std::uint64_t newest = store().first_in_memory(kLog).value - 1;
  const std::uint64_t last = entry(newest).payload.size() > 8 ? newest : newest - 2;
  flip(43);
  flip(last);
  world.stop();
  for (const std::string& path : world.disk().files())
    if (path.ends_with(".idx")) {
      ASSERT_TRUE(world.disk().remove(path));
    }
  world.open();
  ASSERT_FALSE(world.found(kLog.value)->damage) << *world.found(kLog.value)->damage;
  EXPECT_EQ(supply_all(), 2U);
  expect_whole();
}

TEST_F(Mend, AStartGivesUpWhereTermsAndMembersAreUnknown) {
  const std::string path = head_of(43).path;
  destroy_header(43);
  world.stop();
  ASSERT_TRUE(world.disk().remove(path.substr(0, path.size() - 3) + "idx"));
  world.open();
  EXPECT_TRUE(world.found(kLog.value)->damage);
}

TEST_F(Mend, ALostSectorACutFileAndAMissingFileAreFetched) {
  const Spot sector = head_of(13), cut = head_of(88), missing = head_of(133);
  ASSERT_TRUE(sector.path != cut.path && cut.path != missing.path);
  world.stop();
  world.disk().make_unreadable(sector.path, sector.at + 60, 200);
  world.disk().truncate_file(cut.path, cut.at);
  ASSERT_TRUE(world.disk().remove(missing.path));
  world.open();
  ASSERT_FALSE(world.found(kLog.value)->damage) << *world.found(kLog.value)->damage;
  scrub();
  EXPECT_TRUE(reads(12));
  EXPECT_TRUE(reads(87));
  EXPECT_GT(supply_all(), 15U);
  expect_whole();
}

TEST_F(Mend, MoreDamageThanFitsIntoMemoryIsCopiedAsItComes) {
  store().set_segment_bytes(kLog, 64 << 20);
  store().complete_segment(kLog);
  for (std::uint64_t index = 201; index <= 240; ++index) {
    const std::int64_t offset = model[kLog].back().header.next_offset().value;
    model[kLog].push_back(data_entry(index, 21, offset, std::string(400'000, static_cast<char>(index))));
    store().append(kLog, std::span(&model[kLog].back(), 1));
  }
  store().set_committed(kLog, Index(240));
  while (store().first_in_memory(kLog) <= Index(240)) store().complete_segment(kLog);
  world.flush();
  const Spot spot = head_of(202);
  ASSERT_EQ(head_of(240).path, spot.path);
  world.disk().truncate_file(spot.path, spot.at);
  scrub();
  EXPECT_EQ(supply_all(), 39U);
  expect_whole();
}

TEST_F(Mend, ARepairWaitsForRoomAndServesItsCopiesMeanwhile) {
  flip(43);
  scrub();
  world.disk().set_capacity(world.disk().bytes_used() + 4'000);
  EXPECT_EQ(supply_all(), 1U);
  EXPECT_TRUE(segment_repair().damage_of(kLog)->lacks_room);
  EXPECT_THAT(unreadable(), IsEmpty());
  world.disk().set_capacity(std::nullopt);
  run_seconds(2);
  expect_whole();
}

// The newest segment still grows, and the state in the write-ahead log counts on its length.
TEST_F(Mend, APowerLossAtAnyMomentOfARepairLosesNothingMore) {
  const std::uint64_t newest = store().first_in_memory(kLog).value - 1;
  const std::uint64_t index = entry(newest - 2).payload.size() > 8 ? newest - 2 : newest - 3;
  flip(index);
  scrub();
  ASSERT_EQ(supply(entry(index)), SegmentRepair::Supplied::kTaken);
  for (std::uint64_t moment = 0; segment_repair().mended_count() == 0; ++moment) {
    ASSERT_LT(moment, 60U);
    world.scheduler().run_for(150);
    for (std::uint64_t loss = 0; loss < 4; ++loss) {
      AfterPowerLoss after(world, 4 * moment + loss);
      ASSERT_TRUE(after.opened);
      Store& found = **after.opened;
      ASSERT_FALSE(found.take_recovered().at(0).damage) << "at moment " << moment;
      found.segment_repair().suspect({.log_id = kLog, .from = Index(index), .to = Index(index)});
      found.segment_repair().survey_now(kLog);
      for (std::uint64_t other = index - 5; other <= 200; ++other) {
        const auto read = found.read(kLog, Index(other), Index(other), 1);
        ASSERT_TRUE(read ? read->front() == entry(other) : other == index)
            << other << " at moment " << moment;
      }
    }
  }
  fill(kLog, 100);
  expect_whole();
}

TEST_F(Mend, AHeldSegmentTakesWhatAPeerStillHolds) {
  store().hold(kLog, Index(100));
  world.flush();
  ASSERT_GT(store().start(kLog).index, Index(50));
  const auto held = [&] {
    std::vector<Entry> all;
    for (Index next(1); next <= Index(50);) {
      const auto piece = store().read_held(kLog, next, Index(50), 1 << 20);
      if (!piece) break;
      all.insert(all.end(), piece->entries.begin(), piece->entries.end());
      next = piece->reached + 1;
    }
    return all;
  };
  std::vector<Entry> expected = held();
  flip(43);
  flip(44);
  scrub();
  EXPECT_EQ(held().size(), 42U);
  ASSERT_EQ(segment_repair().supply(kLog, {Index(42), Index(44), {entry(44)}}, {.is_held = true}),
            SegmentRepair::Supplied::kTaken);
  run_seconds(2);
  std::erase(expected, entry(43));
  EXPECT_EQ(held(), expected);

  // The new file has a gap where the peer had one.
  ASSERT_TRUE(head_of(44).path.ends_with(".held"));
  flip(44);
  flip(46, 8, 4);
  scrub();
  EXPECT_EQ(supply_all(), 1U);
  EXPECT_EQ(held(), expected);
  expect_whole();
  EXPECT_EQ(held(), expected);
}

}  // namespace
}  // namespace kontiki::storage
