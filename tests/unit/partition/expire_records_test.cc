// ExpireRecords moves the start, but judges the records by the state at its own place in the log.
#include "unit/partition/replica.h"

#include <gtest/gtest.h>

#include <string>

namespace kontiki::partition {
namespace {

class ExpireRecordsTest : public testing::Test {
 protected:
  ExpireRecordsTest() {
    replica.elect(Term(1));
    apply(share::Change{"q", share::Change::Kind::kBegin, Offset(0), {}, {}});
    UniqueJobs jobs{.has_batch = true, .at_ms = 1000};
    jobs.ids.push_back({kId, 0});
    replica.propose(jobs);
    replica.produce(Batch{.count = 10});
    replica.commit();
  }
  void apply(const Command& command) {
    replica.propose(command);
    replica.commit();
  }
  void apply(const share::Part& part) {
    apply(share::Change{"q", share::Change::Kind::kParts, {}, {}, {part}});
  }

  static constexpr IdHash kId{1, 2};
  Replica replica;
  const Partition& state = replica.partition;
};

TEST_F(ExpireRecordsTest, KeepsTheUniqueIdsThatAPurgeFrees) {
  apply(ExpireRecords{Offset(99)});
  EXPECT_EQ(state.deleted_below(), Offset(10));
  EXPECT_EQ(state.uniqueness().applied.size(), 1u);
  apply(DeleteRecords{Offset(10)});
  EXPECT_EQ(state.uniqueness().applied.size(), 0u);
}

TEST_F(ExpireRecordsTest, PassesNoJobThatWaitsForItsLetter) {
  apply(share::Part{Offset(4), Offset(4), share::State::kArchiving, 1, share::Cause::kRejected});
  apply(ExpireRecords{Offset(8)});
  EXPECT_EQ(state.deleted_below(), Offset(4));
}

TEST_F(ExpireRecordsTest, PassesNoUnfinishedJobOfAQueue) {
  apply(share::Part{Offset(0), Offset(2), share::State::kFinished});
  apply(ExpireRecords{Offset(8), true});
  EXPECT_EQ(state.deleted_below(), Offset(3));
}

TEST_F(ExpireRecordsTest, IsToldFromATrim) {
  apply(DeleteRecords{Offset(2)});
  apply(ExpireRecords{Offset(4)});
  apply(ExpireRecords{Offset(6)});
  apply(ExpireRecords{Offset(5)});
  EXPECT_EQ(state.deleted_below(), Offset(6));
  EXPECT_EQ(state.trimmed_below(), Offset(2));
  Partition restored;
  EXPECT_TRUE(restored.restore(state.snapshot().bytes()) && restored.same_state(state));
  apply(DeleteRecords{Offset(7)});
  EXPECT_EQ(state.trimmed_below(), Offset(7));
}

TEST(ExpireRecordsBytes, AreKindOffsetAndFlag) {
  const Command command = ExpireRecords{Offset(3), true};
  EXPECT_EQ(encode(command).text(), std::string("\1\14\3\0\0\0\0\0\0\0\1", 11));
  EXPECT_EQ(decode(encode(command).bytes()), command);
}

}  // namespace
}  // namespace kontiki::partition
