// The ids of unique jobs are a function of the log.

#include "replica.h"

#include <gtest/gtest.h>

namespace kontiki::partition {
namespace {

constexpr IdHash kJobId{1, 2};

UniqueJobs announcing(const IdHash& id) {
  return {.has_batch = true, .at_ms = 1000, .ids = {{id, 0}}};
}

Partition through_snapshot(const Partition& partition) {
  Partition restored;
  EXPECT_TRUE(restored.restore(partition.snapshot().bytes()));
  EXPECT_TRUE(restored.same_state(partition));
  return restored;
}

TEST(UniqueIdsTest, AnIdWhoseBatchWasReplacedDoesNotCount) {
  Replica replica;
  replica.elect(Term(1));
  replica.propose(announcing(kJobId));
  replica.produce(Batch{});
  replica.commit(1);
  replica.elect(Term(2));
  replica.produce(Batch{});
  replica.commit();
  EXPECT_EQ(replica.partition.high_watermark(), Offset(1));
  EXPECT_FALSE(replica.partition.uniqueness().applied.find(kJobId));
}

TEST(UniqueIdsTest, ASnapshotMayStandBetweenTheIdsAndTheirBatch) {
  Replica replica;
  replica.elect(Term(1));
  replica.propose(announcing(kJobId));
  replica.produce(Batch{});
  replica.commit(1);
  Partition restored = through_snapshot(replica.partition);
  restored.apply(replica.log.back());
  const auto known = through_snapshot(restored).uniqueness().applied.find(kJobId);
  EXPECT_EQ(known.value_or(UniqueIds::Known{kNoOffset}).offset, Offset(0));
}

TEST(UniqueIdsTest, ProducersThatSentOnlyRepeatsAreSaved) {
  Replica replica;
  replica.elect(Term(1));
  replica.produce(Batch{.producer = 9, .epoch = 0, .sequence = 0});
  for (const std::int64_t producer : {3, 2, 3}) {
    const UniqueJobs jobs{
        .producer = ProducerId(producer), .epoch = 0, .first_sequence = 0, .last_sequence = 4};
    replica.propose(jobs);
    replica.partition.appended(jobs);
  }
  replica.commit();
  EXPECT_EQ(replica.partition.pending_batches(), 0u);
  EXPECT_TRUE(through_snapshot(replica.partition).is_past(ProducerId(2), 0, 4));
}

TEST(UniqueIdsTest, ForgettingAnExpiredJobKeepsALaterOneWithItsId) {
  UniqueIds ids;
  ids.add(announcing(kJobId).ids, 1000, Offset(0), kNoProducer);
  ids.add(announcing(kJobId).ids, 1000, Offset(5), kNoProducer);
  EXPECT_EQ(ids.expired(1500, 500, 1).below, Offset(1));
  EXPECT_EQ(ids.expired(1499, 500, 9).count, 0u);
  ids.forget_below(Offset(1));
  EXPECT_EQ(ids.find(kJobId).value_or(UniqueIds::Known{kNoOffset}).offset, Offset(5));
}

}  // namespace
}  // namespace kontiki::partition
