// A backup notices each record that was removed before it was read, and reads on until none is.
#include "backup/saving/backup_rounds.h"

#include "backup/saving/batch_census.h"
#include "model/record_batch.h"
#include "model/record_batch_builder.h"
#include "model/transaction.h"

#include <gtest/gtest.h>

#include <string>

namespace kontiki::backup {
namespace {

class BackupCensusTest : public testing::Test {
 protected:
  using Kind = TransactionEvent::Kind;

  static Slice two_records(ProducerId in_transaction_of = kNoProducer) {
    constexpr std::int16_t kTransactional = 0x10;
    RecordBatchBuilder two;
    for (int i = 0; i < 2; ++i) two.add(NewRecord(1, std::nullopt, as_bytes("value")));
    return in_transaction_of == kNoProducer ? two.finish()
                                            : two.finish({in_transaction_of, 0, 0}, kTransactional);
  }
  static Slice marker(Kind kind, ProducerId producer) { return build_end_marker({kind, producer}, 0); }
  void add(std::int64_t offset, const Slice& batch) {
    std::string copy(batch.text());
    stamp(std::as_writable_bytes(std::span(copy)), Offset(offset), 0);
    log += copy;
  }
  bool has_removed(std::int64_t to) const { return has_removed_records(as_bytes(log), 0, to); }

  std::string log;
};

TEST_F(BackupCensusTest, TransactionsRemoveNothing) {
  add(0, two_records(ProducerId(7)));
  add(2, marker(Kind::kAbort, ProducerId(7)));
  add(3, two_records());
  EXPECT_FALSE(has_removed(5));
}

TEST_F(BackupCensusTest, AMissingBatchIsRemoved) {
  add(0, two_records());
  add(3, two_records());
  EXPECT_FALSE(has_removed(2));
  EXPECT_TRUE(has_removed(5));
}

TEST_F(BackupCensusTest, ABatchWithFewerRecordsHasLostOne) {
  const Slice whole = two_records();
  const auto batch = RecordBatchView::parse(whole.bytes());
  add(0, with_records(*batch, batch->records().first(batch->records().size() / 2), 1, Codec::kNone));
  EXPECT_TRUE(has_removed(2));
}

TEST_F(BackupCensusTest, AMarkerWithoutAProducerStandsForARecord) {
  add(0, marker(Kind::kCommit, kNoProducer));
  EXPECT_TRUE(has_removed(1));
}

TEST_F(BackupCensusTest, OpenAndAbortedRecordsAreNotOwed) {
  for (const int producer : {0, 1, 2}) add(2 * producer, two_records(ProducerId(producer)));
  add(6, marker(Kind::kAbort, ProducerId(1)));
  add(7, marker(Kind::kCommit, ProducerId(2)));
  add(8, two_records());
  for (const auto& [to, owed] : {std::pair(7, 0), std::pair(8, 2), std::pair(10, 4)}) {
    CommittedCount count;
    count.add(as_bytes(log), to);
    EXPECT_EQ(count.records(), owed) << to;
  }
}

TEST(BackupRoundsTest, GoesOnWhileTheRoundsShrink) {
  BackupRounds rounds;
  for (std::int64_t offsets = 1'000'000'000; offsets > 100; offsets -= offsets / 5)
    ASSERT_EQ(rounds.after_round(offsets, true), BackupRounds::Next::kAgain);
  EXPECT_EQ(rounds.after_round(100, false), BackupRounds::Next::kDone);
}

TEST(BackupRoundsTest, GivesUpIfTheyDoNot) {
  BackupRounds rounds;
  for (int i = 0; i < BackupRounds::kStallsMax; ++i)
    ASSERT_EQ(rounds.after_round(1000 - i, true), BackupRounds::Next::kAgain);
  EXPECT_EQ(rounds.after_round(2000, true), BackupRounds::Next::kGiveUp);
}

TEST(BackupRoundsTest, KnowsTheOffsetsThatItHasSeen) {
  SeenOffsets seen;
  for (const int offset : {1, 2, 4}) seen.add(offset);
  std::string all;
  for (int offset = 0; offset < 6; ++offset) all += seen.contains(offset) ? 'x' : '.';
  EXPECT_EQ(all, ".xx.x.");
}

}  // namespace
}  // namespace kontiki::backup
