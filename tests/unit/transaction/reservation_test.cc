// A commit reserves the next transaction of a producer that does not pause.

#include "transaction/reservation.h"

#include "base/prng.h"
#include "world.h"

#include <gtest/gtest.h>

#include <map>
#include <set>

namespace kontiki::transaction {
namespace {

class ReservationTest : public testing::Test {
 protected:
  using Way = AddRequest::Way;
  using EventKind = TransactionEvent::Kind;
  static constexpr LogId kOne{10}, kTwo{11};
  static constexpr std::int32_t kTimeoutMs = 10'000;

  Answer init(const Answer& with = {}, std::int16_t epoch = 0) {
    return world.call(InitRequest{"id", kTimeoutMs, with.producer, with.epoch, ProducerId(++fresh), epoch});
  }
  Error join(LogId log_id) {
    const Answer answer =
        world.call(AddRequest{"id", has.producer, has.epoch, {log_id}, Way::kInAnswer, true});
    if (answer.error == Error::kNone) world.participants[log_id].take(answer.beginning);
    return answer.error;
  }
  Request end_of(const Answer& with, bool commits) {
    return EndRequest{"id", with.producer, with.epoch, commits, true, ProducerId(++fresh), true};
  }
  Error end(bool commits) {
    const Answer answer = world.call(end_of(has, commits));
    if (answer.error == Error::kNone) before = std::exchange(has, answer);
    return answer.error;
  }
  void transact(const std::set<LogId>& participants) {
    for (const LogId log_id : participants) ASSERT_EQ(join(log_id), Error::kNone);
    ASSERT_EQ(end(true), Error::kNone);
  }
  // Transactions 1 and 2 are committed, and 3 is reserved.
  void reserve(const std::set<LogId>& participants = {kOne}) {
    has = init();
    transact(participants);
    transact(participants);
    ASSERT_TRUE(is_reservation(logged()));
  }
  const Transaction& logged() const { return *world.transactions.find("id"); }
  const Transaction& shown() const {
    const Transaction* unlogged = world.coordinator->find_unlogged("id");
    return unlogged != nullptr ? *unlogged : logged();
  }
  std::optional<EventKind> last_event(LogId log_id, std::uint64_t number) const {
    const auto at = world.ends.find({log_id, has.producer, number});
    return at == world.ends.end() ? std::nullopt : std::optional(at->second);
  }

  World world;
  std::int64_t fresh = 0;
  Answer has, before;  // the producer's id and epoch, now and before its last end
};

TEST_F(ReservationTest, ATransactionRightAfterAnotherTakesOneCommand) {
  reserve();
  const std::size_t entries = world.log.size();
  for (int i = 0; i < 5; ++i) transact({kOne});
  EXPECT_EQ(world.log.size(), entries + 5);
  for (std::uint64_t number = 1; number <= 7; ++number)
    EXPECT_EQ(last_event(kOne, number), EventKind::kCommit);
}

TEST_F(ReservationTest, APauseAnAbortOrAnOlderLevelReservesNothing) {
  has = init();
  transact({kOne});
  world.wait(Config().completion_ms);
  transact({kOne});
  EXPECT_EQ(logged().state, State::kPrepareCommit);
  ASSERT_EQ(join(kOne), Error::kNone);
  ASSERT_EQ(end(false), Error::kNone);
  EXPECT_EQ(logged().state, State::kPrepareAbort);
  ASSERT_EQ(join(kOne), Error::kNone);
  world.call(EndRequest{"id", has.producer, has.epoch, true, true});
  EXPECT_EQ(logged().state, State::kPrepareCommit);
}

TEST_F(ReservationTest, AnUnusedOneIsNeverShownAndEndsWithoutATrace) {
  reserve();
  EXPECT_EQ(shown().state, State::kPrepareCommit);
  EXPECT_EQ(end(true), Error::kInvalidTxnState);
  EXPECT_EQ(world.call(AddRequest{"id", has.producer, has.epoch, {kOne}, Way::kCheck}).error,
            Error::kInvalidTxnState);
  world.wait(Config().completion_ms);
  EXPECT_EQ(logged().state, State::kCompleteCommit);
  world.new_leader();
  world.wait(2L * kTimeoutMs);
  EXPECT_EQ(last_event(kOne, 3), std::nullopt);
  transact({kOne});
}

TEST_F(ReservationTest, OnlyTheParticipantsThatWereUsedGetTheEnd) {
  reserve({kOne, kTwo});
  ASSERT_EQ(join(kTwo), Error::kNone);
  EXPECT_EQ(shown().participants, std::set{kTwo});
  ASSERT_EQ(end(true), Error::kNone);
  EXPECT_EQ(last_event(kOne, 3), std::nullopt);
  EXPECT_EQ(last_event(kTwo, 3), EventKind::kCommit);
}

TEST_F(ReservationTest, AUsedOneTimesOut) {
  reserve();
  ASSERT_EQ(join(kOne), Error::kNone);
  world.wait(kTimeoutMs - 1);
  EXPECT_EQ(last_event(kOne, 3), std::nullopt);
  world.wait(1);
  EXPECT_EQ(last_event(kOne, 3), EventKind::kAbort);
  EXPECT_EQ(end(true), Error::kProducerFenced);
}

TEST_F(ReservationTest, TheNextLeaderCommitsInTheReservedAndTheAddedParticipants) {
  reserve();
  ASSERT_EQ(join(kOne), Error::kNone);
  ASSERT_EQ(join(kTwo), Error::kNone);
  world.new_leader();
  ASSERT_EQ(end(true), Error::kNone);
  EXPECT_EQ(last_event(kOne, 3), EventKind::kCommit);
  EXPECT_EQ(last_event(kTwo, 3), EventKind::kCommit);
}

TEST_F(ReservationTest, TheNextLeaderEndsItForAnEndOfVersion1) {
  reserve();
  ASSERT_EQ(join(kOne), Error::kNone);
  world.new_leader();
  EXPECT_EQ(world.call(EndRequest{"id", has.producer, has.epoch, true}).error, Error::kNone);
  EXPECT_EQ(last_event(kOne, 3), EventKind::kCommit);
}

TEST_F(ReservationTest, TheNextLeaderAbortsItAtItsTimeoutAndTheProducerRecovers) {
  reserve();
  ASSERT_EQ(join(kOne), Error::kNone);
  world.new_leader();
  world.wait(kTimeoutMs);
  EXPECT_EQ(last_event(kOne, 3), EventKind::kAbort);
  EXPECT_EQ(join(kTwo), Error::kProducerFenced) << "it would commit the second half";
  EXPECT_EQ(end(true), Error::kProducerFenced);
  ASSERT_EQ(end(false), Error::kNone);
  transact({kOne});
}

TEST_F(ReservationTest, LaterLeadersNeitherShowNorAbortAnUnusedOne) {
  reserve({kOne, kTwo});
  const std::size_t ends = world.ends.size();
  for (int leader = 0; leader < 2; ++leader) {
    world.new_leader();
    world.wait(3L * kTimeoutMs);
    EXPECT_EQ(shown().state, State::kCompleteCommit);
    EXPECT_EQ(shown().epoch, has.epoch);
    EXPECT_TRUE(shown().participants.empty());
  }
  EXPECT_EQ(world.ends.size(), ends);
  ASSERT_EQ(join(kOne), Error::kNone);
  EXPECT_EQ(shown().state, State::kOngoing);
  EXPECT_EQ(end(true), Error::kNone);
}

TEST_F(ReservationTest, ALateBeginningFromTheEarlierLeaderIsFoundAndAborted) {
  reserve({kOne, kTwo});
  const Answer late = world.call(AddRequest{"id", has.producer, has.epoch, {kTwo}, Way::kInAnswer, true});
  world.new_leader();
  world.wait(3L * kTimeoutMs);
  world.participants[kTwo].take(late.beginning);
  world.wait(kTimeoutMs);
  EXPECT_EQ(last_event(kTwo, 3), EventKind::kAbort);
}

TEST_F(ReservationTest, TheIdOfAnUnusedOneExpires) {
  reserve();
  world.new_leader();
  for (int age = 0; age < 2; ++age) {
    world.now_ms += Config().id_expiration_ms;
    world.wait(Config().expiry_interval_ms);
  }
  EXPECT_EQ(world.transactions.find("id"), nullptr);
}

TEST_F(ReservationTest, ItsTimeAtTheNextLeaderCountsFromItsFirstParticipant) {
  reserve();
  world.new_leader();
  world.wait(kTimeoutMs - 1);
  ASSERT_EQ(join(kOne), Error::kNone);
  world.wait(kTimeoutMs - 1);
  EXPECT_EQ(end(true), Error::kNone);
}

TEST_F(ReservationTest, TheCommitThatMadeItIsConfirmedAlsoAfterItsAbort) {
  reserve();
  ASSERT_EQ(join(kOne), Error::kNone);
  world.new_leader();
  for (const int raised : {0, 1}) {
    EXPECT_EQ(world.call(end_of(before, false)).error, Error::kInvalidTxnState);
    const Answer again = world.call(end_of(before, true));
    EXPECT_EQ(again.error, Error::kNone);
    EXPECT_EQ(again.epoch, has.epoch + raised);
    EXPECT_EQ(init(before).epoch, has.epoch + raised);
    world.wait(kTimeoutMs);
  }
}

TEST_F(ReservationTest, ANewInstanceAbortsItAndFencesBothEpochs) {
  reserve();
  ASSERT_EQ(join(kOne), Error::kNone);
  world.new_leader();
  EXPECT_EQ(init().error, Error::kNone);
  EXPECT_EQ(last_event(kOne, 3), EventKind::kAbort);
  for (const Answer& old : {before, has}) {
    EXPECT_EQ(world.call(end_of(old, true)).error, Error::kProducerFenced);
    EXPECT_EQ(init(old).error, Error::kProducerFenced);
  }
}

TEST_F(ReservationTest, TheLastEpochsReserveNothing) {
  has = init({}, kEpochMax - 5);
  for (const bool reserves : {false, true, true, false, false, true}) {
    transact({kOne});
    EXPECT_EQ(is_reservation(logged()), reserves) << has.epoch;
  }
}

// One producer repeats each request until it has an answer. Coordinators die, commands and ends are held up, answers
// are lost, and time passes.
class ReservationStorm {
 public:
  explicit ReservationStorm(std::uint64_t seed) : prng_(seed) {
    const auto epoch = static_cast<std::int16_t>(prng_.chance(1, 4) ? kEpochMax - 20 : 0);
    has_ = world_.call(InitRequest{"id", kTimeoutMs, kNoProducer, -1, ProducerId(++fresh_), epoch});
  }

  // Returns the number of beginnings that needed no command.
  int run() {
    for (int i = 0; i < 60 && !testing::Test::HasFailure(); ++i) transact();
    if (prng_.chance(1, 2)) join();  // and the producer dies
    world_.holding = world_.deaf = false;
    world_.new_leader();
    world_.wait(3L * kTimeoutMs);
    for (const auto& [where, kind] : expected_) {
      const auto end = world_.ends.find(where);
      EXPECT_TRUE(end != world_.ends.end() && end->second == kind) << "transaction " << std::get<2>(where);
    }
    return saved_;
  }

 private:
  using EventKind = TransactionEvent::Kind;
  using Where = std::tuple<LogId, ProducerId, std::uint64_t>;
  static constexpr std::int32_t kTimeoutMs = 10'000;

  void disturb() {
    const std::uint64_t dice = prng_.below(40);
    if (dice < 3) world_.new_leader();
    if (dice == 3) world_.wait(kTimeoutMs);
    if (dice == 4) world_.wait(static_cast<std::int64_t>(prng_.below(20)));
    world_.holding = dice == 5;
    world_.deaf = dice == 6 || (dice < 3 && prng_.chance(1, 2));
    world_.pump();
  }

  Answer persist(const Request& request) {
    for (;;) {
      disturb();
      const RequestToken token = world_.ask(request);
      if (const auto answer = world_.answer_to(token); answer && !prng_.chance(1, 8)) return *answer;
      // The request is not left waiting for a later transaction.
      if (world_.holding || world_.deaf) world_.new_leader();
    }
  }

  bool join() {
    const LogId log_id(1 + prng_.below(prng_.chance(1, 4) ? 3 : 1));
    const std::size_t entries = world_.log.size();
    const Answer answer =
        persist(AddRequest{"id", has_.producer, has_.epoch, {log_id}, AddRequest::Way::kInAnswer, true});
    if (answer.error != Error::kNone) return false;
    if (wrote_.empty() && entries == world_.log.size()) ++saved_;
    world_.participants[log_id].take(answer.beginning);
    EXPECT_TRUE(world_.participants[log_id].is_open(has_.producer, has_.epoch));
    const Where where{log_id, has_.producer, answer.beginning.number};
    wrote_.insert(where);
    expected_[where] = EventKind::kAbort;
    return true;
  }

  Answer end(bool commits) {
    return persist(EndRequest{"id", has_.producer, has_.epoch, commits, true, ProducerId(++fresh_), true});
  }

  void transact() {
    bool commits = prng_.chance(7, 8);
    for (std::uint64_t left = 1 + prng_.below(2); left > 0; --left) commits = join() && commits;
    Answer answer = end(commits);
    if (commits && answer.error == Error::kProducerFenced) {
      commits = false;
      answer = end(false);
    }
    ASSERT_EQ(answer.error, Error::kNone);
    has_ = answer;
    for (const Where& where : std::exchange(wrote_, {}))
      if (commits) expected_[where] = EventKind::kCommit;
  }

  Prng prng_;
  World world_;
  std::int64_t fresh_ = 0;
  Answer has_;
  std::set<Where> wrote_;  // in the open transaction
  std::map<Where, EventKind> expected_;
  int saved_ = 0;
};

TEST(ReservationPropertyTest, EachTransactionEndsEverywhereAsItsProducerWasTold) {
  int saved = 0;
  for (std::uint64_t seed = 1; seed <= 150 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    saved += ReservationStorm(seed).run();
  }
  EXPECT_GT(saved, 1'500);
}

}  // namespace
}  // namespace kontiki::transaction
