// The filter of a partition tells a follower what its own state, and that of a snapshot, has forgotten.
#include "broker/replicas/job_record_filter.h"
#include "unit/partition/replica.h"

#include <gtest/gtest.h>

#include <cstdint>

namespace kontiki::broker {
namespace {

TEST(ForgottenAbortsSieve, ASnapshotTellsWhatItsReplicaHasForgotten) {
  using enum TransactionEvent::Kind;
  partition::Replica leader;
  leader.elect(Term(1));
  for (std::int64_t producer = 1; producer <= 2500; ++producer) {
    leader.tell({.kind = kBegin, .producer = ProducerId(producer), .number = 1});
    leader.commit();
    leader.produce(partition::bytes_of(
        {.producer = producer, .epoch = 0, .sequence = 0, .count = 1, .is_transactional = true}));
    leader.tell({.kind = kAbort, .producer = ProducerId(producer), .number = 1});
    leader.commit();
  }
  const partition::Partition follower;
  const JobRecordFilter of_leader(leader.partition, nullptr, 0), of_follower(follower, nullptr, 0);
  EXPECT_EQ(of_follower.forgotten_in(leader.partition.snapshot()), Offset(0));
  leader.partition.log_start_moved({Index(30), Term(1), Offset(20)});
  // Ten records and their markers are gone. The last marker stood at 19.
  EXPECT_EQ(of_leader.forgotten_below(), Offset(19));
  EXPECT_EQ(of_follower.forgotten_in(leader.partition.snapshot()), Offset(19));
  EXPECT_EQ(of_follower.forgotten_below(), Offset(0));
  EXPECT_FALSE(of_follower.forgotten_in(Slice::copy_of("no snapshot")));
}

}  // namespace
}  // namespace kontiki::broker
