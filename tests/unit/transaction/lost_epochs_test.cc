// A coordinator whose log is an old copy lets no producer of that time commit.

#include "world.h"

#include <gtest/gtest.h>

namespace kontiki::transaction {
namespace {

class LostEpochs : public testing::Test {
 protected:
  static constexpr LogId kPartition{10};
  static constexpr ProducerId kOld{1}, kNew{100};

  void begin(const std::string& id, ProducerId producer) {
    EXPECT_EQ(world.call(InitRequest{id, 10'000, kNoProducer, -1, producer, 0}).producer, producer);
    EXPECT_EQ(world.call(AddRequest{id, producer, 0, {kPartition}}).error, Error::kNone);
  }
  void go_back() {
    world.tellings.clear();
    world.coordinator->become_leader(++world.term, world.now_ms, kNew);
    world.commit(EntryKind::kTermStart, {});
    world.pump();
  }
  TransactionEvent::Kind end_of(ProducerId producer) { return world.ends.at({kPartition, producer, 1}); }

  World world;
};

TEST_F(LostEpochs, AnOpenTransactionIsAbortedAndItsIdGetsANewProducer) {
  begin("old", kOld);
  begin("new", kNew);
  go_back();
  EXPECT_EQ(world.call(EndRequest{"old", kOld, 0, true}).error, Error::kInvalidProducerIdMapping);
  EXPECT_EQ(end_of(kOld), TransactionEvent::Kind::kAbort);
  EXPECT_EQ(world.call(EndRequest{"new", kNew, 0, true}).error, Error::kNone);
  begin("old", kNew + 1);
}

TEST_F(LostEpochs, ADecidedCommitIsCompletedButAnswersNoLaterCommit) {
  begin("old", kOld);
  world.deaf = true;
  world.ask(EndRequest{"old", kOld, 0, true});
  go_back();
  const RequestToken later = world.ask(EndRequest{"old", kOld, 0, true});
  world.wait(3'000);
  EXPECT_EQ(world.answer_to(later).value().error, Error::kConcurrentTransactions);
  world.deaf = false;
  world.pump();
  EXPECT_EQ(end_of(kOld), TransactionEvent::Kind::kCommit);
  EXPECT_EQ(world.transactions.find("old"), nullptr);
}

}  // namespace
}  // namespace kontiki::transaction
