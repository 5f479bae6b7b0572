// The coordinator in version 2 of transactions (KIP-890), and the defects that Kafka had there.

#include "world.h"

#include <gtest/gtest.h>

namespace kontiki::transaction {
namespace {

class Version2Test : public testing::Test {
 protected:
  using Way = AddRequest::Way;
  using EventKind = TransactionEvent::Kind;
  static constexpr LogId kOne{10}, kTwo{11}, kThree{12};
  static constexpr std::int16_t kLastEpoch = kEpochMax - 1;

  Answer start(std::int16_t epoch = 0, const Answer& has = {}) {
    return world.call(InitRequest{"id", 10'000, has.producer, has.epoch, ProducerId(++fresh), epoch});
  }
  static Request join_of(const Answer& has, LogId log_id, Way way = Way::kInAnswer) {
    return AddRequest{"id", has.producer, has.epoch, {log_id}, way, way == Way::kInAnswer};
  }
  // As a partition does for a batch.
  Error join(const Answer& has, LogId log_id) {
    const Answer answer = world.call(join_of(has, log_id));
    if (answer.error == Error::kNone) world.participants[log_id].take(answer.beginning);
    return answer.error;
  }
  Request end_of(const Answer& has, bool commits) {
    return EndRequest{"id", has.producer, has.epoch, commits, true, ProducerId(++fresh)};
  }
  Answer end(const Answer& has, bool commits) { return world.call(end_of(has, commits)); }
  // While the participants do not answer.
  Answer commit_after_patience(const Answer& has) {
    const RequestToken token = world.ask(end_of(has, true));
    EXPECT_FALSE(world.answer_to(token)) << "so that consumers see what was committed";
    world.wait(Config().patience_ms);
    return world.answer_to(token).value_or(Answer{});
  }
  static std::pair<ProducerId, int> stamp(const Answer& has) { return {has.producer, has.epoch}; }
  const Transaction& known() { return *world.transactions.find("id"); }
  int epoch_in(LogId log_id, const Answer& has) {
    return world.participants[log_id].find(has.producer)->epoch;
  }
  // The next leader has only a snapshot.
  void replace_coordinator() {
    Transactions restored;
    ASSERT_TRUE(restored.restore(world.transactions.snapshot().bytes()));
    ASSERT_EQ(restored, world.transactions);
    world.new_leader();
  }

  World world;
  std::int64_t fresh = 100;
};

TEST_F(Version2Test, EachEndRaisesTheEpochOnce) {
  for (const bool commits : {true, false}) {
    const Answer before = start();
    ASSERT_EQ(join(before, kOne), Error::kNone);
    const Answer after = end(before, commits);
    EXPECT_EQ(stamp(after), std::pair(before.producer, before.epoch + 1));
    EXPECT_EQ(epoch_in(kOne, before), after.epoch);
    for (const std::int64_t pause_ms : {0, 1000}) {  // while it is prepared, and when it is complete
      world.wait(pause_ms);
      EXPECT_EQ(stamp(end(before, commits)), stamp(after)) << "a retry";
      EXPECT_EQ(end(before, !commits).error, commits ? Error::kInvalidTxnState : Error::kProducerFenced);
      EXPECT_EQ(end(after, true).error, Error::kInvalidTxnState) << "nothing is open";
      EXPECT_EQ(join(before, kTwo), Error::kProducerFenced) << "a late batch";
    }
    ASSERT_EQ(join(after, kOne), Error::kNone);
    EXPECT_EQ(end(before, true).error, Error::kProducerFenced) << "a late EndTxn";
    EXPECT_EQ(end(before, false).error, Error::kProducerFenced);
    EXPECT_EQ(known().state, State::kOngoing);
  }
}

TEST_F(Version2Test, OtherProducersAndEpochsAreRefused) {
  const Answer first = start();
  const Answer second = start(0, first);
  for (const bool commits : {true, false}) {
    EXPECT_EQ(end(first, commits).error, Error::kProducerFenced) << "it repeats no end";
    EXPECT_EQ(end({.token = {}, .producer = second.producer, .epoch = 9}, commits).error,
              Error::kProducerFenced);
    EXPECT_EQ(end({}, commits).error, Error::kInvalidProducerIdMapping);
  }
  EXPECT_EQ(end(second, true).error, Error::kInvalidTxnState);
  // A transaction of version 1 keeps its epoch, so the epoch before it repeats nothing.
  ASSERT_EQ(world.call(join_of(second, kOne, Way::kBeforeAnswer)).error, Error::kNone);
  ASSERT_EQ(world.call(EndRequest{"id", second.producer, second.epoch, true}).error, Error::kNone);
  EXPECT_EQ(end(first, true).error, Error::kProducerFenced);
}

// KAFKA-18464
TEST_F(Version2Test, AnAbortOfNothingSucceedsAlsoRightAfterACommit) {
  const Answer first = end(start(), false);
  ASSERT_EQ(first.epoch, 1);
  ASSERT_EQ(join(first, kOne), Error::kNone);
  world.deaf = true;
  const Answer second = commit_after_patience(first);
  const RequestToken aborted = world.ask(end_of(second, false));
  world.deaf = false;
  world.pump();
  const Answer third = world.answer_to(aborted).value_or(Answer{});
  EXPECT_EQ(third.epoch, 3);
  EXPECT_EQ(stamp(end(second, false)), stamp(third));
  EXPECT_EQ((world.ends[{kOne, first.producer, 1}]), EventKind::kCommit);
  EXPECT_EQ(join(third, kOne), Error::kNone);
}

// KAFKA-18660, KAFKA-20310
TEST_F(Version2Test, TheLastEpochEndsWithANewProducerIdThatOutlivesTheCoordinator) {
  const Answer old = start(kLastEpoch);
  ASSERT_EQ(join(old, kOne), Error::kNone);
  world.deaf = true;
  const Answer now = commit_after_patience(old);
  EXPECT_EQ(stamp(now), std::pair(ProducerId(fresh), 0));
  replace_coordinator();
  EXPECT_EQ(stamp(commit_after_patience(old)), stamp(now));
  world.deaf = false;
  world.pump();
  EXPECT_EQ(epoch_in(kOne, old), kEpochMax);
  EXPECT_EQ((world.ends[{kOne, old.producer, 1}]), EventKind::kCommit);
  world.wait(1000);
  replace_coordinator();
  EXPECT_EQ(stamp(end(old, true)), stamp(now));
  EXPECT_EQ(world.participants[kOne].find(now.producer), nullptr);
  EXPECT_EQ(join(old, kTwo), Error::kInvalidProducerIdMapping);
  EXPECT_EQ(join(now, kOne), Error::kNone);
  EXPECT_EQ(stamp(end(now, true)), std::pair(now.producer, 1));
}

TEST_F(Version2Test, AnAbortOfNothingRenewsTheProducerIdToo) {
  const Answer old = start(kLastEpoch);
  const Answer now = end(old, false);
  EXPECT_EQ(stamp(now), std::pair(ProducerId(fresh), 0));
  EXPECT_EQ(stamp(end(old, false)), stamp(now));
  EXPECT_EQ(stamp(start(0, old)), stamp(now)) << "a producer may also recover by InitProducerId";
}

// KAFKA-20090 is the second round.
TEST_F(Version2Test, AProducerRecoversFromATimeoutAlsoInTheLastEpoch) {
  Answer has = start(kLastEpoch - 1);
  for (const int expected : {int{kLastEpoch}, 0}) {
    ASSERT_EQ(join(has, kOne), Error::kNone);
    world.wait(11'000);
    EXPECT_EQ(epoch_in(kOne, has), has.epoch + 1);
    EXPECT_EQ(join(has, kTwo), Error::kProducerFenced);
    EXPECT_EQ(end(has, true).error, Error::kProducerFenced);
    EXPECT_EQ(join({.token = {}, .producer = has.producer, .epoch = kEpochMax}, kTwo),
              Error::kProducerFenced);
    const Answer next = end(has, false);
    EXPECT_EQ(next.epoch, expected);
    EXPECT_EQ(next.producer == has.producer, expected != 0);
    EXPECT_EQ(stamp(end(has, false)), stamp(next));
    has = next;
  }
  EXPECT_EQ(join(has, kOne), Error::kNone);
}

// KAFKA-19367
TEST_F(Version2Test, InitProducerIdAbortsWithOneRise) {
  const Answer first = start(kLastEpoch - 1);
  ASSERT_EQ(join(first, kOne), Error::kNone);
  const Answer second = start(0, first);
  EXPECT_EQ(stamp(second), std::pair(first.producer, int{kLastEpoch}));
  EXPECT_EQ(epoch_in(kOne, first), kLastEpoch);
  ASSERT_EQ(join(second, kOne), Error::kNone);
  const Answer other = start();
  EXPECT_EQ(stamp(other), std::pair(ProducerId(fresh), 0));
  EXPECT_EQ(epoch_in(kOne, first), kEpochMax);
  EXPECT_EQ(end(second, false).error, Error::kInvalidProducerIdMapping) << "it must not get the new id";
}

TEST_F(Version2Test, TheNextTransactionBeginsAfterAllHaveTheEnd) {
  const Answer first = start();
  ASSERT_EQ(join(first, kOne), Error::kNone);
  world.deaf = true;
  const Answer second = commit_after_patience(first);
  const RequestToken joins = world.ask(join_of(second, kTwo));
  EXPECT_FALSE(world.answer_to(joins)) << "a beginning that overtook the commit would abort it";
  world.wait(60'000);
  EXPECT_EQ(world.answer_to(joins).value_or(Answer{}).error, Error::kConcurrentTransactions);
  world.deaf = false;
  replace_coordinator();
  EXPECT_EQ((world.ends[{kOne, first.producer, 1}]), EventKind::kCommit);
  EXPECT_EQ(join(second, kTwo), Error::kNone);
  EXPECT_EQ(end(second, false).error, Error::kNone);
  EXPECT_EQ((world.ends[{kTwo, first.producer, 2}]), EventKind::kAbort);
}

TEST_F(Version2Test, AnEndThatKeepsTheEpochWaitsForTheParticipantsOfVersion2) {
  const Answer has = start();
  ASSERT_EQ(join(has, kOne), Error::kNone);
  world.deaf = true;
  const RequestToken ended = world.ask(EndRequest{"id", has.producer, has.epoch, true});
  world.wait(Config().patience_ms);
  EXPECT_EQ(world.answer_to(ended).value_or(has).error, Error::kConcurrentTransactions);
  world.deaf = false;
  world.pump();
  EXPECT_EQ(world.call(EndRequest{"id", has.producer, has.epoch, true}).error, Error::kNone);
  EXPECT_EQ(epoch_in(kOne, has), has.epoch);
}

TEST_F(Version2Test, PartitionsThatWaitTogetherShareACommand) {
  const Answer has = start();
  const std::size_t entries = world.log.size();
  world.holding = true;
  const std::vector tokens{world.ask(join_of(has, kOne)), world.ask(join_of(has, kTwo)),
                           world.ask(join_of(has, kThree))};
  world.holding = false;
  world.pump();
  for (const RequestToken token : tokens)
    EXPECT_EQ(world.answer_to(token).value_or(Answer{}).beginning.number, 1u);
  EXPECT_EQ(world.log.size(), entries + 2);
}

TEST_F(Version2Test, ACheckAddsNothing) {
  const Answer has = start();
  EXPECT_EQ(world.call(join_of(has, kOne, Way::kCheck)).error, Error::kInvalidTxnState);
  EXPECT_EQ(world.call(AddRequest{"id", has.producer, has.epoch, {kOne}, Way::kInAnswer}).error,
            Error::kNone);
  EXPECT_EQ(world.call(join_of(has, kOne, Way::kCheck)).beginning.number, 1u);
  EXPECT_EQ(world.call(join_of(has, kTwo, Way::kCheck)).error, Error::kInvalidTxnState);
  EXPECT_EQ(known().participants, std::set{kOne});
}

}  // namespace
}  // namespace kontiki::transaction
