// No number of elections postpones a deadline of the coordinator.

#include "transaction/reservation.h"
#include "world.h"

#include <gtest/gtest.h>

namespace kontiki::transaction {
namespace {

class TransactionElections : public testing::TestWithParam<bool> {
 protected:
  static constexpr LogId kPartition{10};

  void join() {
    const Answer answer =
        world.call(AddRequest{"id", has.producer, has.epoch, {kPartition}, AddRequest::Way::kInAnswer, true});
    ASSERT_EQ(answer.error, Error::kNone);
    world.participants[kPartition].take(answer.beginning);
  }
  void flap(int seconds) {
    for (int i = 0; i < seconds; ++i) {
      world.new_leader();
      world.wait(1'000);
    }
  }

  World world;
  Answer has = world.call(InitRequest{"id", 10'000, kNoProducer, -1, ProducerId(1), 0});
};

TEST_P(TransactionElections, AnOpenTransactionEndsAtItsTimeout) {
  const bool is_reserved = GetParam();
  for (int i = 0; is_reserved && i < 2; ++i) {
    join();
    has = world.call(EndRequest{"id", has.producer, has.epoch, true, true, ProducerId(2 + i), true});
  }
  join();
  ASSERT_EQ(is_reservation(*world.transactions.find("id")), is_reserved);
  flap(9);
  EXPECT_EQ(world.transactions.find("id")->state, State::kOngoing);
  flap(2);
  EXPECT_EQ(world.transactions.find("id")->state, State::kCompleteAbort);
}
INSTANTIATE_TEST_SUITE_P(Reserved, TransactionElections, testing::Bool());

TEST(TransactionIds, ExpireThroughElections) {
  World world({.id_expiration_ms = 1'000'000, .expiry_interval_ms = 100'000});
  world.call(InitRequest{"id", 10'000, kNoProducer, -1, ProducerId(1), 0});
  for (int i = 0; i < 120; ++i) {
    world.coordinator->become_leader(++world.term, world.now_ms);
    world.commit(EntryKind::kTermStart, {});
    world.wait(10'000);
  }
  EXPECT_EQ(world.transactions.find("id"), nullptr);
}

}  // namespace
}  // namespace kontiki::transaction
