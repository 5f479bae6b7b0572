// Transactions in a partition: who may write, what consumers may see, and that all of it follows from the
// log.
#include "base/limits.h"
#include "base/prng.h"
#include "replica.h"

#include <gtest/gtest.h>

#include <deque>
#include <map>
#include <set>

namespace kontiki::partition {
namespace {

using Kind = TransactionEvent::Kind;
using Told = Participation::Verdict;

TransactionEvent event(Kind kind, std::uint64_t number, std::int64_t producer = 7, std::int16_t epoch = 0) {
  return {.kind = kind, .producer = ProducerId(producer), .epoch = epoch, .number = number};
}
Batch batch(std::int32_t sequence, std::int64_t producer = 7, std::int16_t epoch = 0) {
  return {.producer = producer, .epoch = epoch, .sequence = sequence, .is_transactional = true};
}

class TransactionsTest : public testing::Test {
 protected:
  TransactionsTest() { replica.elect(Term(1)); }
  void tell(const TransactionEvent& told) {
    EXPECT_EQ(replica.tell(told), Told::kNew);
    replica.commit();
  }
  Replica replica;
  const Partition& partition = replica.partition;
};

TEST_F(TransactionsTest, RecordsNeedAnOpenTransaction) {
  EXPECT_EQ(replica.produce(batch(0)).error, AdmitError::kInvalidTxnState);
  tell(event(Kind::kBegin, 1));
  EXPECT_EQ(replica.produce(batch(0)).error, AdmitError::kNone);
  EXPECT_EQ(replica.produce(batch(0, 7, 1)).error, AdmitError::kInvalidTxnState)
      << "an epoch that nobody gave";
  Batch plain = batch(1);
  plain.is_transactional = false;
  EXPECT_EQ(replica.produce(plain).error, AdmitError::kInvalidTxnState);
  EXPECT_EQ(replica.tell(event(Kind::kCommit, 1)), Told::kNew);
  EXPECT_EQ(replica.produce(batch(1)).error, AdmitError::kInvalidTxnState) << "its end is on its way";
  EXPECT_EQ(replica.tell(event(Kind::kCommit, 1)), Told::kNotYet);
  replica.commit();
  EXPECT_EQ(replica.produce(batch(1)).error, AdmitError::kInvalidTxnState);
  EXPECT_EQ(replica.produce(batch(0)).verdict, Admission::Verdict::kDuplicate)
      << "a late repeat is told its offset";
  tell(event(Kind::kBegin, 2));
  EXPECT_EQ(replica.produce(batch(1)).error, AdmitError::kNone) << "sequences go on";
}

TEST_F(TransactionsTest, NothingComesBetweenAnEndAndItsPlaceInTheLog) {
  tell(event(Kind::kBegin, 1));
  EXPECT_EQ(replica.produce(batch(0)).error, AdmitError::kNone);
  EXPECT_EQ(replica.tell(event(Kind::kCommit, 1)), Told::kNew);
  Batch plain = batch(1);
  plain.is_transactional = false;
  EXPECT_EQ(replica.produce(plain).error, AdmitError::kInvalidTxnState);
  EXPECT_EQ(replica.produce(batch(1)).error, AdmitError::kInvalidTxnState);
  replica.commit();
  EXPECT_EQ(partition.last_stable_offset(), partition.high_watermark());
  Partition restored;
  EXPECT_TRUE(restored.restore(partition.snapshot().bytes()));
}

// Each one takes the offsets from 10 * its number on, and ends at 5 behind them.
void take_part(Transactions& transactions, std::int64_t producer, std::uint64_t number, Kind end) {
  const Offset first(static_cast<std::int64_t>(number) * 10);
  transactions.begin(event(Kind::kBegin, number, producer));
  transactions.wrote(ProducerId(producer), first);
  transactions.end(event(end, number, producer), first + 5);
}

TEST(FatesTest, OneThatAlwaysAbortsCostsNoMoreWithTime) {
  Transactions transactions;
  for (std::uint64_t i = 1; i <= 10; ++i) take_part(transactions, 7, i, Kind::kAbort);
  const std::size_t bytes = transactions.fates_bytes();
  for (std::uint64_t i = 11; i <= 1000; ++i) take_part(transactions, 7, i, Kind::kAbort);
  EXPECT_EQ(transactions.fates_bytes(), bytes);
  take_part(transactions, 7, 1001, Kind::kCommit);
  take_part(transactions, 8, 1002, Kind::kCommit);
  EXPECT_TRUE(transactions.is_aborted(ProducerId(7), Offset(10'000)));
  EXPECT_FALSE(transactions.is_aborted(ProducerId(7), Offset(10'010)));
  EXPECT_FALSE(transactions.is_aborted(ProducerId(8), Offset(10'020)));
}

TEST(FatesTest, WhatIsGoneIsForgottenForWantOfRoomOnly) {
  Transactions transactions;
  std::uint64_t number = 0;
  const auto go_on = [&](std::int64_t producer) {
    ++number;
    take_part(transactions, producer, number, number % 2 == 0 ? Kind::kCommit : Kind::kAbort);
  };
  for (int i = 0; i < 100; ++i) go_on(7);
  const std::size_t few = transactions.fates_bytes();
  transactions.forget_below(Offset(500), limits::kFatesBytesKept);
  EXPECT_EQ(transactions.fates_bytes(), few);
  while (transactions.fates_bytes() <= limits::kFatesBytesKept) go_on(7);
  for (std::int64_t producer = 100; producer < 200; ++producer)
    take_part(transactions, producer, ++number, Kind::kAbort);
  const Transactions all = transactions;
  const auto end = static_cast<std::int64_t>(number) * 10;
  const Offset middle(end / 2 / 20 * 20 + 13);  // in an aborted one
  transactions.forget_below(middle, limits::kFatesBytesKept);
  EXPECT_LT(transactions.fates_bytes(), all.fates_bytes() * 2 / 3);
  for (Offset at = middle; at < Offset(end); at = at + 1)
    ASSERT_EQ(transactions.is_aborted(ProducerId(7), at), all.is_aborted(ProducerId(7), at)) << at.value;
  while (transactions.fates_bytes() <= limits::kFatesBytesKept) go_on(7);
  transactions.forget_below(Offset(static_cast<std::int64_t>(number) * 10 + 6), limits::kFatesBytesKept);
  EXPECT_EQ(transactions.fates_bytes(), 0u);
}

TEST_F(TransactionsTest, AFencedProducerIsToldSo) {
  tell(event(Kind::kBegin, 1));
  replica.produce(batch(0));
  tell(event(Kind::kAbort, 1, 7, 1));
  EXPECT_EQ(replica.produce(batch(1)).error, AdmitError::kInvalidProducerEpoch);
  tell(event(Kind::kBegin, 2, 7, 2));
  EXPECT_EQ(replica.produce(batch(1)).error, AdmitError::kInvalidProducerEpoch);
  EXPECT_EQ(replica.produce(batch(0, 7, 2)).error, AdmitError::kNone);
}

// A transaction that took too long: its producer may go on after this, and not after "there is no
// transaction".
TEST_F(TransactionsTest, AnEndThatIsOnItsWayFencesAlready) {
  tell(event(Kind::kBegin, 1));
  EXPECT_EQ(replica.produce(batch(0)).error, AdmitError::kNone);
  EXPECT_EQ(replica.tell(event(Kind::kAbort, 1, 7, 1)), Told::kNew);
  EXPECT_EQ(replica.produce(batch(1)).error, AdmitError::kInvalidProducerEpoch);
  replica.commit();
  EXPECT_EQ(replica.produce(batch(1)).error, AdmitError::kInvalidProducerEpoch);
}

TEST_F(TransactionsTest, StableIsWhatIsDecided) {
  replica.produce(Batch{});
  replica.commit();
  EXPECT_EQ(partition.last_stable_offset(), Offset(1));
  tell(event(Kind::kBegin, 1, 1));
  tell(event(Kind::kBegin, 1, 2));
  EXPECT_EQ(partition.last_stable_offset(), Offset(1)) << "nothing is written yet";
  replica.produce(batch(0, 1));
  replica.produce(Batch{});
  replica.produce(batch(0, 2));
  replica.commit();
  EXPECT_EQ(partition.high_watermark(), Offset(4));
  EXPECT_EQ(partition.last_stable_offset(), Offset(1));
  tell(event(Kind::kAbort, 1, 1));
  EXPECT_EQ(partition.last_stable_offset(), Offset(3));
  tell(event(Kind::kCommit, 1, 2));
  EXPECT_EQ(partition.last_stable_offset(), partition.high_watermark());
  EXPECT_TRUE(partition.transactions().is_aborted(ProducerId(1), Offset(1)));
  EXPECT_FALSE(partition.transactions().is_aborted(ProducerId(2), Offset(3)));
}

TEST_F(TransactionsTest, AnOpenTransactionSurvivesItsLeader) {
  tell(event(Kind::kBegin, 1));
  replica.produce(batch(0));
  replica.commit();
  replica.tell(event(Kind::kCommit, 1));  // and is lost
  replica.elect(Term(2));
  EXPECT_EQ(partition.last_stable_offset(), Offset(0));
  EXPECT_EQ(replica.produce(batch(1)).error, AdmitError::kNone);
  tell(event(Kind::kCommit, 1));
  EXPECT_EQ(partition.last_stable_offset(), Offset(3));
}

TEST_F(TransactionsTest, StatesWithoutTransactionsAreReadByReleasesBeforeThem) {
  const auto version = [&] { return static_cast<int>(partition.snapshot().bytes()[4]); };
  replica.produce(Batch{.producer = 7, .epoch = 0, .sequence = 0});
  replica.commit();
  EXPECT_EQ(version(), 1);
  tell(event(Kind::kBegin, 1, 8));
  EXPECT_EQ(version(), 2);
}

// From anywhere, a part at a time, leaving out what they are told was aborted.
void read_as_consumers(const Partition& rebuilt, const std::vector<Entry>& log,
                       const std::set<Offset>& aborted, Prng& prng) {
  const Offset stable = rebuilt.last_stable_offset();
  for (int i = 0; i < 50; ++i) {
    const Offset from(static_cast<std::int64_t>(prng.below(static_cast<std::uint64_t>(stable.value))));
    const Offset to = std::min(stable, from + static_cast<std::int64_t>(1 + prng.below(20)));
    std::vector<Slice> batches;
    for (const Entry& entry : log) {
      const Offset offset = entry.header.base_offset;
      if (entry.header.kind == EntryKind::kData && offset >= from && offset < to)
        batches.push_back(entry.payload);
    }
    // It comes in two parts, which makes no difference.
    const std::size_t half = prng.below(batches.size() + 1);
    Transactions::Named before;
    auto named = rebuilt.transactions().aborted_among(std::span(batches).first(half), before);
    for (const auto& one : rebuilt.transactions().aborted_among(std::span(batches).subspan(half), before))
      named.push_back(one);
    Transactions::Named nobody;
    ASSERT_EQ(named, rebuilt.transactions().aborted_among(batches, nobody));
    std::set<ProducerId> leaves_out;
    std::map<ProducerId, std::deque<Offset>> left;  // librdkafka: each end strikes one out
    for (const AbortedRecords& one : named) left[one.producer].push_back(one.first_offset);
    for (const Slice& bytes : batches) {
      const auto view = RecordBatchView::parse(bytes.bytes());
      const Offset offset = view->base_offset();
      for (const AbortedRecords& one : named)
        if (one.first_offset == offset) {
          ASSERT_TRUE(leaves_out.insert(one.producer).second) << "each is named once";
        }
      const bool is_left_out = view->is_transactional() && leaves_out.contains(view->producer_id());
      std::deque<Offset>& its = left[view->producer_id()];
      if (const auto end = read_end_marker(*view)) {
        leaves_out.erase(view->producer_id());
        if (end->kind == Kind::kAbort && !its.empty() && its.front() <= offset) its.pop_front();
      } else {
        ASSERT_EQ(is_left_out, aborted.contains(offset)) << "offset " << offset.value;
        ASSERT_EQ(!its.empty() && its.front() <= offset, aborted.contains(offset))
            << "offset " << offset.value;
      }
      ASSERT_EQ(rebuilt.transactions().is_aborted(view->producer_id(), offset) && !view->is_control(),
                aborted.contains(offset));
    }
  }
}

// Random transactions of several producers, judged by a simple reading of the log.
TEST(TransactionsPropertyTest, FollowFromTheLogAtEveryPrefix) {
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    Prng prng(seed);
    Replica replica;
    replica.elect(Term(1));
    std::map<std::int64_t, std::uint64_t> numbers;
    std::map<std::int64_t, std::int32_t> sequences;
    for (int step = 0; step < 150; ++step) {
      const auto producer = static_cast<std::int64_t>(prng.below(4));
      const auto* newest = replica.partition.transactions().known().find(ProducerId(producer));
      const bool is_open = newest != nullptr && newest->is_open;
      switch (prng.below(8)) {
        case 0:
          replica.produce(Batch{});
          break;
        case 1:
          if (is_open)
            replica.tell(
                event(prng.chance(1, 2) ? Kind::kCommit : Kind::kAbort, numbers[producer], producer));
          break;
        case 2:
          replica.elect(replica.term + 1);
          sequences.clear();
          for (std::int64_t p = 0; p < 4; ++p)
            if (const Producer* known = replica.partition.producers().find(ProducerId(p)))
              sequences[p] = known->last().last_sequence + 1;
          break;
        default:
          if (!is_open) replica.tell(event(Kind::kBegin, ++numbers[producer], producer));
          replica.commit();
          if (replica.produce(batch(sequences[producer], producer)).verdict == Admission::Verdict::kAppend)
            ++sequences[producer];
      }
      if (prng.chance(1, 2)) replica.commit();
    }
    replica.commit();

    std::map<ProducerId, std::vector<Offset>> open;  // records of each open transaction
    std::set<Offset> aborted;
    Partition rebuilt;
    for (const Entry& entry : replica.log) {
      rebuilt.apply(entry);
      Partition restored;
      ASSERT_TRUE(restored.restore(rebuilt.snapshot().bytes()));
      ASSERT_TRUE(restored.same_state(rebuilt));
      if (entry.header.kind == EntryKind::kData) {
        const auto view = RecordBatchView::parse(entry.payload.bytes());
        const auto end = read_end_marker(*view);
        if (end && end->kind == Kind::kAbort)
          for (const Offset offset : open[end->producer]) aborted.insert(offset);
        if (end) open.erase(end->producer);
        if (!end && view->is_transactional()) open[view->producer_id()].push_back(view->base_offset());
      }
      Offset stable = rebuilt.high_watermark();
      for (const auto& [producer, records] : open) stable = std::min(stable, records.front());
      ASSERT_EQ(rebuilt.last_stable_offset(), stable) << seed;
    }
    EXPECT_TRUE(rebuilt.same_state(replica.partition));
    EXPECT_GT(aborted.size(), 3u);
    SCOPED_TRACE(seed);
    read_as_consumers(rebuilt, replica.log, aborted, prng);
  }
}

}  // namespace
}  // namespace kontiki::partition
