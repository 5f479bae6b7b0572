#include "model/transaction.h"

#include "base/limits.h"

#include <gtest/gtest.h>

namespace kontiki {
namespace {

using Kind = TransactionEvent::Kind;
using Verdict = Participation::Verdict;

TransactionEvent event(Kind kind, std::uint64_t number, std::int64_t producer = 7, std::int16_t epoch = 3) {
  return {.kind = kind,
          .producer = ProducerId(producer),
          .epoch = epoch,
          .number = number,
          .coordinator_epoch = 5};
}

TEST(EndMarker, IsAControlBatchThatClientsUnderstand) {
  for (const Kind kind : {Kind::kCommit, Kind::kAbort}) {
    const Slice bytes = build_end_marker(event(kind, 9), 1234);
    const auto batch = RecordBatchView::validate(bytes.bytes());
    ASSERT_TRUE(batch.has_value());
    EXPECT_TRUE(batch->is_control() && batch->is_transactional());
    EXPECT_EQ(batch->producer_id(), ProducerId(7));
    EXPECT_EQ(batch->producer_epoch(), 3);
    EXPECT_EQ(batch->base_sequence(), -1);
    EXPECT_EQ(batch->max_timestamp(), 1234);
    batch->for_each([&](const RecordBatchView::Record& record) {
      // Version 0, then the type: 0 abort, 1 commit.
      const std::string key(as_text(*record.key));
      EXPECT_EQ(key, std::string("\0\0\0", 3) + (kind == Kind::kCommit ? '\1' : '\0'));
      // Version 0 and the coordinator's epoch.
      EXPECT_EQ(std::string(as_text(*record.value)).substr(0, 6), std::string("\0\0\0\0\0\5", 6));
      return true;
    });
    EXPECT_EQ(read_end_marker(*batch), event(kind, 9));
  }
}

TEST(EndMarker, OtherBatchesAreNone) {
  const RecordToBuild record{.key = std::string(4, '\0'), .value = std::string(14, '\0')};
  const Slice plain = build_batch({&record, 1}, {});
  EXPECT_FALSE(read_end_marker(*RecordBatchView::parse(plain.bytes())));
  const RecordToBuild other{.key = std::string("\0\0\0\2", 4), .value = std::string(14, '\0')};
  const Slice control = build_batch({&other, 1}, {}, kControlBatch);
  EXPECT_FALSE(read_end_marker(*RecordBatchView::parse(control.bytes())));
}

TEST(ParticipationTest, WhatComesLateOrAgainIsNoNews) {
  Participation known;
  EXPECT_TRUE(known.take(event(Kind::kBegin, 1)));
  EXPECT_FALSE(known.take(event(Kind::kBegin, 1)));
  EXPECT_TRUE(known.is_open(ProducerId(7), 3));
  EXPECT_FALSE(known.is_open(ProducerId(7), 2));
  EXPECT_EQ(known.judge(event(Kind::kBegin, 2)), Verdict::kNotYet) << "the first is still open";
  EXPECT_TRUE(known.take(event(Kind::kCommit, 1)));
  EXPECT_FALSE(known.take(event(Kind::kCommit, 1)));
  EXPECT_FALSE(known.take(event(Kind::kAbort, 1)));
  EXPECT_FALSE(known.take(event(Kind::kBegin, 1))) << "it was on its way for long";
  EXPECT_TRUE(known.take(event(Kind::kBegin, 2)));
  EXPECT_FALSE(known.take(event(Kind::kCommit, 1))) << "of the one before";
  EXPECT_TRUE(known.is_open(ProducerId(7), 3));
}

TEST(ParticipationTest, AnEndThatOvertakesItsBeginningClosesTheDoor) {
  Participation known;
  EXPECT_TRUE(known.take(event(Kind::kAbort, 4)));
  EXPECT_FALSE(known.take(event(Kind::kBegin, 4)));
  EXPECT_FALSE(known.is_open(ProducerId(7), 3));
}

TEST(ParticipationTest, WhatLateNewsHasOpenedAgainDoesNotStayOpen) {
  Participation known;
  known.take(event(Kind::kBegin, 4));
  EXPECT_FALSE(known.left_open_before(event(Kind::kCommit, 4)));
  const auto left = known.left_open_before(event(Kind::kBegin, 5));
  EXPECT_EQ(left, event(Kind::kAbort, 4));
  EXPECT_TRUE(known.take(*left));
  EXPECT_TRUE(known.take(event(Kind::kBegin, 5)));
}

TEST(ParticipationTest, RemembersAllThatAreOpenAndSomeOfTheOthers) {
  Participation known;
  known.take(event(Kind::kBegin, 1, 0));
  for (std::int64_t producer = 1; producer <= 2000; ++producer) {
    known.take(event(Kind::kBegin, 1, producer));
    known.take(event(Kind::kCommit, 1, producer));
  }
  EXPECT_TRUE(known.is_open(ProducerId(0), 3));
  EXPECT_EQ(known.find(ProducerId(1)), nullptr);
  known.take(event(Kind::kAbort, 1, 0));
  EXPECT_FALSE(known.take(event(Kind::kBegin, 1, 0))) << "the one that has ended last is known longest";
  EXPECT_NE(known.find(ProducerId(2000)), nullptr);
  ByteWriter out;
  known.write(out);
  Participation copy;
  ByteReader in(out.bytes());
  ASSERT_TRUE(copy.read(in));
  EXPECT_EQ(copy, known);
}

}  // namespace
}  // namespace kontiki
