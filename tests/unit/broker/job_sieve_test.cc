// The filter of held segments keeps exactly the records that the state needs, and consumers pass what it has dropped.
#include "broker/replicas/held_markers.h"
#include "broker/replicas/job_record_filter.h"
#include "kafka/compression.h"
#include "unit/partition/replica.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace kontiki::broker {
namespace {

class JobSieveTest : public testing::Test {
 protected:
  using Offsets = std::vector<std::int64_t>;
  using enum TransactionEvent::Kind;

  JobSieveTest() {
    replica.elect(Term(1));
    begin("g");
  }
  void apply(const partition::Command& command) {
    replica.propose(command);
    replica.commit();
  }
  void begin(const std::string& group) {
    apply(share::Change{
        .group = group, .kind = share::Change::Kind::kBegin, .start = Offset(0), .lock = {}, .parts = {}});
  }
  void finish(std::int64_t first, std::int64_t last, const std::string& group = "g") {
    apply(share::Change{.group = group,
                        .start = {},
                        .lock = {},
                        .parts = {{Offset(first), Offset(last), share::State::kFinished}}});
  }
  Entry produce(const Slice& batch) {
    EXPECT_EQ(replica.produce(batch).verdict, partition::Admission::Verdict::kAppend);
    replica.commit();
    return replica.log.back();
  }
  Entry produce_ten(Codec codec = Codec::kNone) {
    return produce(kafka::compressed(partition::bytes_of({.count = 10}), codec));
  }
  Entry tell(TransactionEvent::Kind kind) {
    replica.tell({.kind = kind, .producer = ProducerId(7), .number = 1});
    replica.commit();
    return replica.log.back();
  }
  Entry produce_in_transaction() {
    tell(kBegin);
    return produce(partition::bytes_of(
        {.producer = 7, .epoch = 0, .sequence = 0, .count = 3, .is_transactional = true}));
  }
  Offsets left_of(const Entry& entry, bool has_expired = true) {
    Offsets offsets;
    const auto left = filter.sift(entry, has_expired);
    const storage::EntrySpan span{entry.header.index, entry.header.index, entry.header.base_offset,
                                  entry.header.next_offset(), has_expired};
    EXPECT_TRUE(!left.payload || filter.needed_in(span).count > 0);
    if (!left.payload) return offsets;
    const RecordBatchView batch = RecordBatchView::parse(left.payload->bytes()).value();
    EXPECT_EQ(batch.crc(), batch.computed_crc());
    EXPECT_TRUE(kafka::unpack_each(batch, 1u << 20, [&](const RecordBatchView::Record& record) {
      offsets.push_back(batch.base_offset().value + record.offset_delta);
      return true;
    }));
    return offsets;
  }

  partition::Replica replica;
  partition::NeededOffsets::Rules rules{.keeps_unfinished = true};
  JobRecordFilter filter{replica.partition, [this] { return rules; }, 1u << 20};
};

TEST_F(JobSieveTest, OneJobOfABatchStaysWithEveryCodec) {
  for (const Codec codec : {Codec::kNone, Codec::kGzip, Codec::kSnappy, Codec::kLz4, Codec::kZstd}) {
    const Entry entry = produce_ten(codec);
    const std::int64_t base = entry.header.base_offset.value;
    finish(base, base + 3);
    finish(base + 5, base + 9);
    EXPECT_EQ(left_of(entry), Offsets{base + 4});
    EXPECT_EQ(RecordBatchView::parse(filter.sift(entry, true).payload->bytes())->codec(), codec);
    EXPECT_EQ(left_of(entry, false).size(), 10u) << "finished jobs stay until they expire";
    finish(base + 4, base + 4);
    EXPECT_EQ(left_of(entry), Offsets());
  }
}

TEST_F(JobSieveTest, EveryGroupKeepsItsJobs) {
  begin("h");
  const Entry entry = produce_ten();
  finish(1, 9);
  finish(0, 8, "h");
  EXPECT_EQ(left_of(entry), (Offsets{0, 9}));
}

TEST_F(JobSieveTest, AGroupThatHasNotBegunKeepsEverything) {
  const Entry entry = produce_ten();
  finish(0, 9);
  rules.awaits_group = true;
  EXPECT_EQ(left_of(entry).size(), 10u);
}

TEST_F(JobSieveTest, APurgeFreesUnfinishedJobs) {
  const Entry entry = produce_ten();
  apply(partition::DeleteRecords{Offset(8)});
  EXPECT_EQ(left_of(entry), (Offsets{8, 9}));
}

TEST_F(JobSieveTest, RecordsStayUntilTheyHaveMoved) {
  const Entry entry = produce_ten();
  finish(0, 9);
  rules.moves_all_away = true;
  apply(partition::ScheduleRecords{Offset(8), {{1, Offset(2), 10}, {2, Offset(5), 10}}});
  EXPECT_EQ(left_of(entry), (Offsets{2, 5, 8, 9}));
  apply(partition::MovePlan{.number = 1, .target = LogId(9), .due = {{1, Offset(2), 10}}});
  apply(partition::MovePlan{
      .number = 2,
      .target = LogId(10),
      .group = "g",
      .letters = {{Offset(0), Offset(0), share::State::kArchiving, 1, share::Cause::kRejected}}});
  EXPECT_EQ(left_of(entry), (Offsets{0, 2, 5, 8, 9}));
  apply(partition::EndMove{1});
  apply(partition::EndMove{2});
  EXPECT_EQ(left_of(entry), (Offsets{5, 8, 9}));
}

TEST_F(JobSieveTest, AnOpenTransactionStaysAndAnAbortedOneGoes) {
  const Entry entry = produce_in_transaction();
  finish(0, 2);
  EXPECT_EQ(left_of(entry), (Offsets{0, 1, 2}));
  EXPECT_TRUE(filter.sift(entry, false).may_be_aborted);
  tell(kAbort);
  EXPECT_EQ(left_of(entry, false), Offsets());
}

TEST_F(JobSieveTest, ABatchThatCannotBeUnpackedStaysWhole) {
  const Entry entry = produce(partition::closed_batch(10));
  finish(0, 8);
  EXPECT_EQ(filter.sift(entry, true).payload, entry.payload);
}

TEST_F(JobSieveTest, AHeldAbortedBatchReachesAConsumerAsItsOwnMarker) {
  const Entry entry = produce_in_transaction();
  const Entry marker = tell(kAbort);
  const LogStart start{marker.header.index, Term(1), marker.header.next_offset()};
  Stretch stretch{.batches = {entry}, .bytes = entry.payload.size(), .end = Offset(4)};
  add_held_markers(stretch, Offset(0), Isolation::kReadUncommitted, start, replica.partition);
  EXPECT_EQ(stretch.batches, std::vector{entry});
  add_held_markers(stretch, Offset(0), Isolation::kReadCommitted, start, replica.partition);
  const RecordBatchView sent = RecordBatchView::validate(stretch.batches.at(0).payload.bytes()).value();
  EXPECT_EQ(sent.base_offset(), Offset(2));
  EXPECT_EQ(read_end_marker(sent).value().kind, kAbort);
  EXPECT_EQ(stretch.bytes, sent.size());
}

TEST_F(JobSieveTest, AGapAtTheEndMovesAConsumerThere) {
  const Entry entry = produce_ten();
  Stretch stretch{.end = Offset(10)};
  add_held_markers(stretch, Offset(3), Isolation::kReadUncommitted, {entry.header.index, Term(1), Offset(10)},
                   replica.partition);
  const RecordBatchView sent = RecordBatchView::validate(stretch.batches.at(0).payload.bytes()).value();
  EXPECT_TRUE(sent.is_control());
  EXPECT_EQ(sent.base_offset(), Offset(9));
  EXPECT_EQ(sent.leader_epoch(), 1);
}

}  // namespace
}  // namespace kontiki::broker
