#include "transaction/coordinator.h"

#include "base/limits.h"
#include "world.h"

#include <gtest/gtest.h>

namespace kontiki::transaction {
namespace {

constexpr LogId kA(10), kB(11), kC(12);

class CoordinatorTest : public testing::Test {
 protected:
  // A new instance of the producer, or the one that has this stamp.
  Answer init(const Answer& has = {}, std::int32_t timeout_ms = 60'000) {
    return world.call(init_of(has, timeout_ms));
  }
  Request init_of(const Answer& has = {}, std::int32_t timeout_ms = 60'000) {
    return InitRequest{.id = "id",
                       .timeout_ms = timeout_ms,
                       .producer = has.producer,
                       .epoch = has.epoch,
                       .fresh = ProducerId(++fresh_)};
  }
  static Request add_of(const Answer& producer, std::set<LogId> log_ids) {
    return AddRequest{"id", producer.producer, producer.epoch, std::move(log_ids)};
  }
  static Request end_of(const Answer& producer, bool commits) {
    return EndRequest{"id", producer.producer, producer.epoch, commits};
  }
  Error add(const Answer& producer, std::set<LogId> log_ids) {
    return world.call(add_of(producer, std::move(log_ids))).error;
  }
  Error end(const Answer& producer, bool commits) { return world.call(end_of(producer, commits)).error; }
  const Transaction& known() { return *world.transactions.find("id"); }
  bool is_open(LogId log_id, const Answer& producer) {
    return world.participants[log_id].is_open(producer.producer, producer.epoch);
  }

  World world;
  std::int64_t fresh_ = 100;
};

TEST_F(CoordinatorTest, ATransactionFromItsBeginningToItsEnd) {
  const Answer producer = init();
  EXPECT_EQ(producer.error, Error::kNone);
  EXPECT_EQ(producer.epoch, 0);
  EXPECT_EQ(end(producer, true), Error::kInvalidTxnState) << "none has begun";
  EXPECT_EQ(add(producer, {kA}), Error::kNone);
  EXPECT_EQ(add(producer, {kA, kB}), Error::kNone);
  EXPECT_TRUE(is_open(kA, producer) && is_open(kB, producer) && !is_open(kC, producer));
  EXPECT_EQ(known().state, State::kOngoing);
  EXPECT_EQ(end(producer, true), Error::kNone);
  world.wait(Config().completion_ms);
  EXPECT_EQ(known().state, State::kCompleteCommit);
  EXPECT_TRUE(known().participants.empty());
  EXPECT_FALSE(is_open(kA, producer) || is_open(kB, producer));
  EXPECT_EQ(end(producer, true), Error::kNone) << "asked again";
  EXPECT_EQ(end(producer, false), Error::kInvalidTxnState);
  EXPECT_EQ(add(producer, {kC}), Error::kNone);
  EXPECT_EQ(known().number, 2u);
  EXPECT_EQ(end(producer, false), Error::kNone);
  world.wait(Config().completion_ms);
  EXPECT_EQ(known().state, State::kCompleteAbort);
}

TEST_F(CoordinatorTest, WhoComesLaterFencesWhoWasBefore) {
  const Answer old = init();
  EXPECT_EQ(add(old, {kA}), Error::kNone);
  const Answer now = init();
  EXPECT_EQ(now.producer, old.producer);
  EXPECT_GT(now.epoch, old.epoch);
  EXPECT_EQ(known().number, 1u);
  EXPECT_EQ((world.ends[{kA, old.producer, 1}]), TransactionEvent::Kind::kAbort);
  EXPECT_EQ(add(old, {kA}), Error::kProducerFenced);
  EXPECT_EQ(end(old, true), Error::kProducerFenced);
  EXPECT_EQ(init(old).error, Error::kProducerFenced);
  EXPECT_EQ(add(now, {kA}), Error::kNone);
  EXPECT_EQ(world.call(AddRequest{"id", ProducerId(1), 0, {kA}}).error, Error::kInvalidProducerIdMapping);
  EXPECT_EQ(world.call(AddRequest{"other", old.producer, 0, {kA}}).error, Error::kInvalidProducerIdMapping);
}

TEST_F(CoordinatorTest, AProducerGetsItsNewEpochThoughTheAnswerWasLost) {
  const Answer first = init();
  const Answer second = init(first);
  EXPECT_EQ(second.epoch, first.epoch + 1);
  EXPECT_EQ(init(first).epoch, second.epoch);
  EXPECT_EQ(add(second, {kA}), Error::kNone);
  EXPECT_EQ(init(first).error, Error::kProducerFenced) << "somebody has used it";
  const Answer third = init(second);
  EXPECT_EQ(third.error, Error::kNone) << "it may give up its own transaction";
  EXPECT_GT(third.epoch, second.epoch);
  EXPECT_EQ(add(second, {kA}), Error::kProducerFenced);
}

TEST_F(CoordinatorTest, OneThatLastsTooLongIsAbortedAndItsProducerGetsNoFurther) {
  const Answer producer = init({}, 10'000);
  EXPECT_EQ(add(producer, {kA}), Error::kNone);
  world.wait(9'000);
  EXPECT_TRUE(is_open(kA, producer));
  world.wait(2'000);
  EXPECT_EQ(known().state, State::kCompleteAbort);
  // It would take what follows for the same transaction, and commit the second half of it.
  EXPECT_EQ(add(producer, {kB}), Error::kProducerFenced);
  EXPECT_EQ(end(producer, true), Error::kProducerFenced);
  world.wait(100'000);
  EXPECT_EQ(known().number, 1u);
}

TEST_F(CoordinatorTest, EpochsThatAreUsedUpMakeWayForAnotherProducerId) {
  Answer producer = init();
  const ProducerId first = producer.producer;
  for (int i = 0; i < 32'766; ++i) {
    const Answer next = init(producer);
    ASSERT_EQ(next.error, Error::kNone);
    producer = next;
  }
  EXPECT_EQ(producer.producer, first);
  EXPECT_EQ(add(producer, {kA}), Error::kNone);
  const Answer next = init();
  EXPECT_NE(next.producer, first);
  EXPECT_EQ(next.epoch, 0);
  EXPECT_FALSE(is_open(kA, producer));
}

TEST_F(CoordinatorTest, RequestsWaitForTheirTurnAndNotForEver) {
  const Answer producer = init();
  world.deaf = true;
  const RequestToken added = world.ask(add_of(producer, {kA}));
  const RequestToken ended = world.ask(end_of(producer, true));
  EXPECT_FALSE(world.answer_to(added) || world.answer_to(ended));
  world.wait(3'000);
  EXPECT_EQ(world.answer_to(ended).value().error, Error::kConcurrentTransactions);
  world.deliver(false);
  world.pump();
  EXPECT_EQ(world.answer_to(added).value().error, Error::kConcurrentTransactions);
  world.deaf = false;
  EXPECT_EQ(add(producer, {kA}), Error::kNone);
}

TEST_F(CoordinatorTest, ADecisionStandsThoughNotAllHaveHeardOfIt) {
  const Answer producer = init();
  EXPECT_EQ(add(producer, {kA}), Error::kNone);
  world.deaf = true;
  const RequestToken ended = world.ask(end_of(producer, true));
  EXPECT_FALSE(world.answer_to(ended)) << "so that consumers see what was committed";
  world.wait(3'000);
  EXPECT_EQ(world.answer_to(ended).value().error, Error::kNone);
  const RequestToken next = world.ask(add_of(producer, {kB}));
  EXPECT_FALSE(world.answer_to(next));
  world.deaf = false;
  world.pump();
  EXPECT_EQ(world.answer_to(next).value().error, Error::kNone);
  EXPECT_EQ((world.ends[{kA, producer.producer, 1}]), TransactionEvent::Kind::kCommit);
}

TEST_F(CoordinatorTest, ANewCoordinatorGoesOnWithWhatWasDecided) {
  const Answer producer = init();
  EXPECT_EQ(add(producer, {kA, kB}), Error::kNone);
  world.deaf = true;
  world.ask(end_of(producer, true));
  world.deaf = false;
  world.new_leader();
  world.wait(Config().completion_ms);
  EXPECT_EQ(known().state, State::kCompleteCommit);
  EXPECT_EQ((world.ends[{kB, producer.producer, 1}]), TransactionEvent::Kind::kCommit);
  EXPECT_EQ(end(producer, true), Error::kNone);

  EXPECT_EQ(add(producer, {kA}), Error::kNone);
  world.new_leader();
  EXPECT_EQ(add(producer, {kB}), Error::kNone) << "the transaction is still open";
  EXPECT_EQ(end(producer, false), Error::kNone);
  EXPECT_EQ((world.ends[{kA, producer.producer, 2}]), TransactionEvent::Kind::kAbort);
}

TEST_F(CoordinatorTest, NobodyIsServedBeforeTheTermIsOpenOrAfterTheLead) {
  const Answer producer = init();
  world.holding = true;
  const RequestToken waits = world.ask(add_of(producer, {kA}));
  const RequestToken behind = world.ask(end_of(producer, true));
  world.coordinator->step_down();
  world.pump();
  EXPECT_EQ(world.answer_to(waits).value().error, Error::kNotCoordinator);
  EXPECT_EQ(world.answer_to(behind).value().error, Error::kNotCoordinator);
  EXPECT_EQ(end(producer, true), Error::kNotCoordinator);
  world.coordinator->become_leader(world.term + 1, world.now_ms);
  EXPECT_EQ(end(producer, true), Error::kCoordinatorLoadInProgress);
}

TEST_F(CoordinatorTest, IdsThatNobodyUsesAreForgotten) {
  const Answer producer = init();
  constexpr std::int64_t kDay = 86'400'000;
  world.wait(6 * kDay);
  ASSERT_NE(world.transactions.find("id"), nullptr);
  EXPECT_EQ(add(producer, {kA}), Error::kNone);
  EXPECT_EQ(end(producer, true), Error::kNone);
  world.wait(6 * kDay);
  ASSERT_NE(world.transactions.find("id"), nullptr);
  world.wait(2 * kDay);
  EXPECT_EQ(world.transactions.find("id"), nullptr);
  EXPECT_EQ(world.coordinator->next_deadline_ms() > world.now_ms, true);
  EXPECT_EQ(init().epoch, 0);
}

TEST_F(CoordinatorTest, AmongManyIdsTheUnusedAreForgottenSooner) {
  for (std::size_t i = 0; i < limits::kTransactionalIdsMax; ++i) {
    const InitRequest request{.id = std::to_string(i), .timeout_ms = 1000, .fresh = ProducerId(++fresh_)};
    ASSERT_EQ(world.call(request).error, Error::kNone);
  }
  EXPECT_EQ(init().error, Error::kPolicyViolation);
  world.wait(2'000);
  EXPECT_EQ(init().error, Error::kPolicyViolation) << "all were used a moment ago";
  world.wait(1'000'000);
  EXPECT_EQ(init().error, Error::kPolicyViolation);
  world.wait(2'000);  // not an hour: somebody needs room
  EXPECT_EQ(init().error, Error::kNone);
  EXPECT_GT(world.transactions.all().size(), limits::kTransactionalIdsMax / 2);
}

// A coordinator that was replaced may know less.
TEST_F(CoordinatorTest, AnswersSayWhetherAnythingWasWrittenForThem) {
  const Answer producer = init();
  EXPECT_FALSE(producer.is_old_news);
  EXPECT_TRUE(world.call(end_of(producer, true)).is_old_news);
  EXPECT_FALSE(world.call(add_of(producer, {kA})).is_old_news);
  EXPECT_TRUE(world.call(add_of(producer, {kA})).is_old_news);
  EXPECT_FALSE(world.call(end_of(producer, true)).is_old_news);
  EXPECT_TRUE(world.call(end_of(producer, true)).is_old_news) << "it may be of the transaction before";
}

TEST_F(CoordinatorTest, TransactionsAreBounded) {
  const Answer producer = init({}, 10'000);
  std::set<LogId> many;
  for (std::uint64_t i = 0; i <= limits::kTransactionParticipantsMax; ++i) many.insert(LogId(i + 1));
  EXPECT_EQ(add(producer, many), Error::kPolicyViolation);
  world.wait(20'000);
  many.erase(many.begin());
  EXPECT_EQ(add(producer, many), Error::kNone);
  EXPECT_EQ(end(producer, true), Error::kNone);
}

}  // namespace
}  // namespace kontiki::transaction
