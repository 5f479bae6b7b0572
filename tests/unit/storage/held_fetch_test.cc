// A follower writes the held entries that it fetches. They outlive a restart, and count only with the snapshot.
#include "unit/storage/held.h"

#include <gtest/gtest.h>

#include <optional>

namespace kontiki::storage {
namespace {

class HeldFetchTest : public HeldTest {
 protected:
  static constexpr LogStart kStart{Index(3000), Term(1), Offset(3000)};

  HeldFetchTest() {
    fill(300);
    need_every(10, 3000);
    store().begin_fetch(kLog, kStart.index);
  }
  Result<void, Error> add(Index after, Index reached) {
    HeldPiece piece{after, reached};
    for (Index i = after + 1; i <= reached; ++i)
      if (filter->needed.contains(static_cast<std::int64_t>(i.value) - 1))
        piece.entries.push_back(job(i.value));
    std::optional<Result<void, Error>> result;
    store().add_fetched(kLog, piece, reached == kStart.index,
                        [&](Result<void, Error> done) { result = done; });
    world.settle();
    return result.value();
  }
  void fetch_to(Index end) {
    for (Index at = store().fetched_to(kLog); at < end; at = store().fetched_to(kLog))
      ASSERT_TRUE(add(at, std::min(at + 100, end)));
  }
  void install() {
    ASSERT_TRUE(store().has_fetched(kLog, kStart.index));
    store().reset(kLog, kStart, true);
    world.flush();
    world.settle();
  }
};

TEST_F(HeldFetchTest, OwnSegmentsAndFetchedOnesMakeTheWhole) {
  EXPECT_GT(store().fetched_to(kLog), Index(100));
  fetch_to(kStart.index);
  EXPECT_LE(store().start(kLog).index, Index(300));
  install();
  EXPECT_EQ(store().start(kLog), kStart);
  expect_all_needed(store());
  expect_all_needed(world.restart_machine());
}

TEST_F(HeldFetchTest, AFetchGoesOnAfterAPowerLoss) {
  fetch_to(Index(2000));
  world.restart_machine();
  store().begin_fetch(kLog, kStart.index);
  EXPECT_GT(store().fetched_to(kLog), Index(1500));
  fetch_to(kStart.index);
  install();
  expect_all_needed(store());
}

TEST_F(HeldFetchTest, APieceOutOfTurnIsRefused) {
  const Index at = store().fetched_to(kLog);
  EXPECT_EQ(add(at + 50, at + 100).error().code, ErrorCode::kNotFound);
  EXPECT_EQ(store().fetched_to(kLog), at);
}

TEST_F(HeldFetchTest, TheStartStaysWhileEntriesAreFetchedBehindIt) {
  fetch_to(Index(2000));
  const LogStart start = store().start(kLog);
  store().complete_segment(kLog);
  store().hold(kLog, Index(300));
  store().retain(kLog, {.below = Offset(300)}, 0, Index(300));
  EXPECT_EQ(store().start(kLog), start);
}

TEST_F(HeldFetchTest, AnAppendDropsWhatWasFetched) {
  fetch_to(Index(2000));
  fill(1);
  EXPECT_TRUE(files(".held").empty());
  EXPECT_EQ(store().fetched_to(kLog), store().start(kLog).index);
  expect_all_needed(world.restart_machine());
}

TEST_F(HeldFetchTest, AnOfferWithAnEarlierStartDropsTheFilesBeyondIt) {
  fetch_to(Index(2500));
  const LogStart earlier{Index(1234), Term(1), Offset(1234)};
  store().begin_fetch(kLog, earlier.index);
  EXPECT_LT(store().fetched_to(kLog), earlier.index);
  store().begin_fetch(kLog, kStart.index);
  fetch_to(kStart.index);
  install();
  expect_all_needed(store());
}

TEST_F(HeldFetchTest, ASnapshotWithoutHeldSegmentsDropsThemAll) {
  fetch_to(Index(2000));
  store().reset(kLog, kStart);
  world.flush();
  world.settle();
  EXPECT_TRUE(files(".held").empty() && files(".seg").empty());
}

TEST_F(HeldFetchTest, AFetchLeavesRoomForTheLog) {
  world.disk().set_capacity(world.disk().bytes_used() + world.options.wal_file_bytes);
  const Index at = store().fetched_to(kLog);
  EXPECT_EQ(add(at, at + 100).error().code, ErrorCode::kNoSpace);
}

}  // namespace
}  // namespace kontiki::storage
