// A leader takes a transaction's batches right behind its beginning, before that is committed.

#include "replica.h"

#include <gtest/gtest.h>

namespace kontiki::partition {
namespace {

struct PendingBeginning : testing::Test {
  PendingBeginning() {
    leader.elect(Term(1));
    leader.tell(event(TransactionEvent::Kind::kBegin, 5));
  }
  static TransactionEvent event(TransactionEvent::Kind kind, std::uint64_t number) {
    return {.kind = kind, .producer = ProducerId(7), .epoch = 2, .number = number};
  }
  AdmitError produce(std::int16_t epoch) {
    Batch sent;
    sent.producer = 7;
    sent.epoch = epoch;
    sent.sequence = 0;
    sent.is_transactional = true;
    return leader.produce(sent).error;
  }
  Replica leader;
};

TEST_F(PendingBeginning, TakesBatchesOfItsEpochAndOnlyItsOwnEnd) {
  EXPECT_EQ(produce(1), AdmitError::kInvalidProducerEpoch);
  EXPECT_EQ(produce(3), AdmitError::kInvalidTxnState);
  EXPECT_EQ(produce(2), AdmitError::kNone);
  EXPECT_EQ(leader.tell(event(TransactionEvent::Kind::kBegin, 5)), Participation::Verdict::kNotYet);
  EXPECT_EQ(leader.tell(event(TransactionEvent::Kind::kCommit, 4)), Participation::Verdict::kNotYet);
  EXPECT_EQ(leader.tell(event(TransactionEvent::Kind::kAbort, 5)), Participation::Verdict::kNew);
  leader.commit();
  EXPECT_EQ(leader.partition.pending_batches(), 0u);
  EXPECT_TRUE(leader.partition.transactions().is_aborted(ProducerId(7), Offset(0)));
  EXPECT_TRUE(replayed(leader.log, leader.log.size()).same_state(leader.partition));
}

TEST_F(PendingBeginning, IsLostWithTheLeadership) {
  leader.elect(Term(2));
  EXPECT_EQ(produce(2), AdmitError::kInvalidTxnState);
}

}  // namespace
}  // namespace kontiki::partition
