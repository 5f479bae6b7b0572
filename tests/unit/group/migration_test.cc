// A running group changes its protocol, member by member, in both directions.
#include "unit/group/reader.h"

#include <gmock/gmock.h>

#include <list>
#include <string>

namespace kontiki::group {
namespace {

class MigrationTest : public ::testing::Test {
 protected:
  using enum Reader::Kind;

  MigrationTest() : world({.group_size_max = 4, .initial_rebalance_delay_ms = 0}) {
    world.topics.topics["t"] = {kReadTopic, 6};
    allow(true, true);
  }

  void allow(bool up, bool down) {
    world.topics.settings.may_upgrade = up;
    world.topics.settings.may_downgrade = down;
  }
  Reader& add(Reader::Kind kind, std::optional<std::string> instance = {}) {
    return readers.emplace_back(world, kind, "m" + std::to_string(born++), std::move(instance));
  }
  Reader& settled(Reader::Kind kind, std::optional<std::string> instance = {}) {
    Reader& added = add(kind, std::move(instance));
    settle();
    return added;
  }
  void forget(const Reader& gone) {
    readers.remove_if([&](const Reader& reader) { return &reader == &gone; });
  }
  void remove(Reader& gone) {
    gone.leave();
    forget(gone);
  }
  void step_all() {
    for (Reader& reader : readers) {
      reader.step();
      EXPECT_FALSE(is_read_twice(readers));
      EXPECT_EQ(reader.fenced_with_partitions, 0) << reader.id;
    }
  }
  // The readers share all partitions, and no time has passed.
  void settle() {
    for (int round = 0; round < 20; ++round) step_all();
    EXPECT_EQ(std::ssize(partitions_read(readers)), world.topics.topics.at("t").partitions);
    EXPECT_EQ(state(), State::kStable);
  }
  void run_for(int seconds) {
    for (int second = 0; second < seconds; ++second) {
      world.wait(1'000);
      step_all();
    }
  }
  State state() { return world.coordinator->describe("g").state; }
  bool is_classic() { return !world.groups.find("g")->members.empty(); }

  JoinAnswer join(const JoinRequest& request) {
    const RequestToken token = world.token();
    world.coordinator->join(token, request, world.now_ms);
    return world.answered<JoinAnswer>(token);
  }
  SyncAnswer sync(const SyncRequest& request) {
    const RequestToken token = world.token();
    world.coordinator->sync(token, request, world.now_ms);
    return world.answered<SyncAnswer>(token);
  }
  Error heartbeat(const Caller& caller) {
    const RequestToken token = world.token();
    world.coordinator->heartbeat(token, caller, world.now_ms);
    return world.answered<ErrorAnswer>(token).error;
  }
  Error commit(const Caller& caller) {
    const RequestToken token = world.token();
    world.coordinator->commit_offsets(token, {caller, {{{"t", 0}, Offset(7)}}}, world.now_ms);
    return world.answered<ListAnswer>(token).error;
  }
  JoinRequest newcomer(Protocol protocol, std::string type = "consumer") {
    JoinRequest request = Reader(world, kEager, "other").join_request();
    request.requires_known_member_id = false;
    request.protocol_type = std::move(type);
    request.protocols = {std::move(protocol)};
    return request;
  }
  // The answer to a consumer that comes to a classic group of one member. The group is deleted afterwards.
  ConsumerAnswer upgrade_of(const JoinRequest& request, const Slice& assignment) {
    const JoinAnswer joined = join(request);
    const Caller caller{"g", joined.generation, joined.member_id};
    EXPECT_EQ(sync({.caller = caller, .assignments = {{joined.member_id, assignment}}}).error, Error::kNone);
    const RequestToken token = world.token();
    world.coordinator->heartbeat(token,
                                 {.group = "g",
                                  .member_id = "c",
                                  .rebalance_timeout_ms = 1,
                                  .topics = Topics{"t"},
                                  .owned = Partitions()},
                                 world.now_ms);
    auto answer = world.answered<ConsumerAnswer>(token);
    EXPECT_EQ(is_classic(), answer.error != Error::kNone);
    world.wait(100'000);
    EXPECT_EQ(state(), State::kEmpty);
    return answer;
  }
  // The last four bytes of both messages say that there is no user data.
  static Slice with_user_data(const Slice& bytes) {
    return Slice::copy_of(std::string(bytes.sub(0, bytes.size() - 4).text()) + std::string("\0\0\0\1x", 5));
  }

  World world;
  std::list<Reader> readers;
  int born = 0;
};

TEST_F(MigrationTest, MembersAreReplacedOneByOneInBothDirections) {
  for (const Reader::Kind classic : {kEager, kCooperative}) {
    while (readers.size() < 3) settled(classic);
    for (const Reader::Kind kind : {kConsumer, classic}) {
      for (int i = 0; i < 3; ++i) {
        settled(kind);
        EXPECT_FALSE(is_classic());
        remove(readers.front());
        settle();
        for (const Reader& reader : readers) EXPECT_EQ(commit(reader.caller()), Error::kNone);
      }
      EXPECT_EQ(is_classic(), kind == classic);
    }
    while (!readers.empty()) remove(readers.front());
  }
}

TEST_F(MigrationTest, AClassicMemberKeepsItsAssignmentUntilItJoinsAgain) {
  Reader& old = settled(kEager);
  const std::int32_t generation = old.generation;
  Reader& next = add(kConsumer);
  for (int i = 0; i < 3; ++i) next.step();
  EXPECT_EQ(next.generation, generation + 1);
  EXPECT_THAT(next.owned, testing::IsEmpty());
  EXPECT_EQ(heartbeat(old.caller()), Error::kRebalanceInProgress);
  EXPECT_EQ(commit(old.caller()), Error::kNone) << "it commits before it gives its partitions up";
  const JoinAnswer joined = join(Reader(old).join_request());
  EXPECT_EQ(joined.generation, generation) << "it says that it still has them";
  EXPECT_EQ(joined.leader, "");
  EXPECT_EQ(joined.protocol_name, "range");
  next.step();
  EXPECT_THAT(next.owned, testing::IsEmpty());
  settle();
  EXPECT_EQ(next.owned.size(), 3u);
}

TEST_F(MigrationTest, ACooperativeMemberKeepsItsPartitionsWhileAnAssignmentIsAwaited) {
  Reader& old = settled(kCooperative);
  Reader& second = add(kCooperative);
  for (Reader* reader : {&second, &second, &old, &old}) reader->step();
  ASSERT_EQ(state(), State::kCompletingRebalance);
  Reader& next = add(kConsumer);
  next.step();
  EXPECT_EQ(old.owned.size(), 6u);
  EXPECT_THAT(next.owned, testing::IsEmpty());
  settle();
}

TEST_F(MigrationTest, WaitingJoinsAreToldToComeAgain) {
  settled(kEager);
  Reader& waiting = add(kEager);
  waiting.step();
  waiting.step();
  const std::string id = waiting.id;
  ASSERT_EQ(state(), State::kPreparingRebalance);
  add(kConsumer).step();
  waiting.step();
  EXPECT_EQ(waiting.error, Error::kRebalanceInProgress);
  settle();
  EXPECT_EQ(waiting.id, id);
}

// KAFKA-17733
TEST_F(MigrationTest, AMemberWithoutPartitionsHasAnEmptyAssignment) {
  EXPECT_EQ(upgrade_of(newcomer({"range", subscription({"t"})}), {}).error, Error::kNone);
}

// KAFKA-18134. librdkafka's cooperative assignor puts data into its assignments.
TEST_F(MigrationTest, OnlyTheDataOfStandardAssignorsMayBeDropped) {
  const Slice topics = subscription({"t"});
  const Slice part = write_assignment({{"t", {0}}});
  EXPECT_EQ(upgrade_of(newcomer({"cooperative-sticky", with_user_data(topics)}), with_user_data(part)).error,
            Error::kNone);
  EXPECT_EQ(upgrade_of(newcomer({"own", topics}), part).error, Error::kNone);
  const ConsumerAnswer refused = upgrade_of(newcomer({"own", topics}), with_user_data(part));
  EXPECT_EQ(refused.error, Error::kGroupIdNotFound);
  EXPECT_THAT(refused.reason, testing::HasSubstr("assignor with data of its own"));
  EXPECT_EQ(upgrade_of(newcomer({"own", with_user_data(topics)}), part).error, Error::kGroupIdNotFound);
}

TEST_F(MigrationTest, OtherGroupsStayClassic) {
  const Slice topics = subscription({"t"});
  EXPECT_EQ(upgrade_of(newcomer({"range", topics}, "connect"), {}).error, Error::kGroupIdNotFound);
  EXPECT_EQ(upgrade_of(newcomer({"range", Slice::copy_of("?")}), {}).error, Error::kGroupIdNotFound);
  EXPECT_EQ(upgrade_of(newcomer({"range", topics}), Slice::copy_of("?")).error, Error::kGroupIdNotFound);
  while (readers.size() < 4) settled(kEager);
  Reader& fifth = add(kConsumer);
  fifth.step();
  EXPECT_EQ(fifth.error, Error::kGroupIdNotFound);
  EXPECT_TRUE(is_classic());
}

TEST_F(MigrationTest, ACoordinatorThatDoesNotKnowAnAssignedTopicWaits) {
  Reader& old = settled(kCooperative);
  world.topics.remove("t");
  Reader& next = add(kConsumer);
  next.step();
  EXPECT_EQ(next.error, Error::kCoordinatorLoadInProgress);
  EXPECT_EQ(heartbeat(old.caller()), Error::kRebalanceInProgress) << "the topic may be gone for good";
  world.topics.set("t", {kReadTopic, 6});
  settle();
}

TEST_F(MigrationTest, ClassicRequestsAreCheckedAmongConsumers) {
  const Reader& other = settled(kConsumer);
  const Reader& old = settled(kEager, "i");
  Caller stale = old.caller();
  --stale.generation;
  EXPECT_EQ(heartbeat(stale), Error::kIllegalGeneration);
  EXPECT_EQ(sync({.caller = stale}).error, Error::kIllegalGeneration);
  EXPECT_EQ(commit(stale), Error::kIllegalGeneration);
  EXPECT_EQ(commit({"g", old.generation, "before", "i"}), Error::kFencedInstanceId);
  EXPECT_EQ(heartbeat(other.caller()), Error::kUnknownMemberId);
  EXPECT_EQ(sync({old.caller(), "consumer", "sticky"}).error, Error::kInconsistentGroupProtocol);
  const Slice topics = subscription({"t"});
  for (const JoinRequest& request : {newcomer({"sticky", topics}), newcomer({"range", topics}, "connect"),
                                     newcomer({"range", Slice::copy_of("?")})})
    EXPECT_EQ(join(request).error, Error::kInconsistentGroupProtocol);
  JoinRequest invented = newcomer({"range", topics});
  invented.member_id = "invented";
  EXPECT_EQ(join(invented).error, Error::kUnknownMemberId);
  while (readers.size() < 4) settled(kEager);
  EXPECT_EQ(join(newcomer({"range", topics})).error, Error::kGroupMaxSizeReached);
}

TEST_F(MigrationTest, AClassicMemberHasItsRebalanceTimeoutToJoinAndAgainToSync) {
  for (const bool joins : {false, true}) {
    Reader slow = settled(kEager);
    readers.clear();
    add(kConsumer).step();
    Caller caller = slow.caller();
    const auto heartbeats_for = [&](int seconds) {
      for (int second = 0; second < seconds; ++second) {
        ASSERT_NE(heartbeat(caller), Error::kUnknownMemberId) << second;
        run_for(1);
      }
    };
    if (joins) {
      heartbeats_for(20);
      slow.owned.clear();
      caller.generation = join(slow.join_request()).generation;
    }
    heartbeats_for(Reader::kRebalanceMs / 1000);
    EXPECT_EQ(heartbeat(caller), Error::kUnknownMemberId);
    settle();
    remove(readers.front());
  }
}

TEST_F(MigrationTest, ClassicMembersNoticeNewPartitionsWithoutALeader) {
  allow(true, false);
  settled(kEager);
  remove(settled(kConsumer));
  settle();
  world.topics.set("t", {kReadTopic, 9});
  settle();
  EXPECT_FALSE(is_classic());
}

// KAFKA-19546, KAFKA-20273
TEST_F(MigrationTest, TheRebalanceAfterADowngradeOutlivesTheCoordinator) {
  const Reader& old = settled(kEager);
  remove(settled(kConsumer));
  EXPECT_TRUE(is_classic());
  ASSERT_TRUE(world.groups.restore(world.groups.snapshot().bytes()));
  world.new_leader();
  EXPECT_EQ(commit(old.caller()), Error::kNone);
  settle();
  EXPECT_EQ(old.owned.size(), 6u);
}

TEST_F(MigrationTest, AGroupGoesUpAgainBeforeItsMembersKnowOfTheDowngrade) {
  settled(kEager);
  settled(kEager);
  remove(settled(kConsumer));
  world.new_leader();
  Reader& next = add(kConsumer);
  next.step();
  const Consumers& consumers = world.groups.find("g")->consumers;
  for (const Reader& reader : readers)
    EXPECT_THAT(consumers.at(reader.id).assigned.at(kReadTopic), testing::ElementsAreArray(reader.owned));
  settle();
}

TEST_F(MigrationTest, TheLastConsumerMayExpire) {
  settled(kCooperative);
  forget(settled(kConsumer));
  run_for(46);
  EXPECT_TRUE(is_classic());
  settle();
}

TEST_F(MigrationTest, ADowngradeWaitsForMembersInAnEarlierEpoch) {
  settled(kCooperative);
  Reader& last = settled(kConsumer);
  add(kEager, "i").step();
  remove(last);
  EXPECT_FALSE(is_classic());
  settle();
  EXPECT_TRUE(is_classic());
}

// KAFKA-18150
TEST_F(MigrationTest, LeaveGroupLeadsDown) {
  allow(true, false);
  settled(kEager);
  Reader& second = settled(kEager);
  remove(settled(kConsumer));
  settle();
  allow(true, true);
  remove(second);
  EXPECT_TRUE(is_classic());
  settle();
}

TEST_F(MigrationTest, AStaticMemberComesBackWithTheOtherProtocol) {
  const Reader& stays = settled(kEager);
  const std::set<std::int32_t> had = settled(kEager, "i").owned;
  const std::int32_t generation = stays.generation;
  const Caller before = readers.back().caller();
  remove(readers.back());
  EXPECT_EQ(settled(kConsumer, "i").owned, had);
  EXPECT_EQ(stays.generation, generation) << "without a rebalance";
  EXPECT_EQ(heartbeat(before), Error::kFencedInstanceId);
  remove(readers.back());
  EXPECT_FALSE(is_classic()) << "it may come back";
  world.topics.set("t", {kReadTopic, 8});
  settled(kEager, "i");
  EXPECT_TRUE(is_classic());
}

// KAFKA-20640
TEST_F(MigrationTest, ThePolicyHoldsInBothDirections) {
  allow(false, true);
  Reader& old = settled(kEager);
  Reader& next = add(kConsumer);
  next.step();
  EXPECT_EQ(next.error, Error::kGroupIdNotFound);
  allow(true, true);
  settle();
  allow(false, false);
  EXPECT_EQ(join(newcomer({"range", subscription({"t"})})).error, Error::kInconsistentGroupProtocol);
  remove(next);
  settle();
  EXPECT_FALSE(is_classic());
  allow(false, true);
  old.step();
  EXPECT_TRUE(is_classic());
  settle();
}

TEST_F(MigrationTest, OnlyAGroupThatMigratesNeedsTheNewestSnapshot) {
  const auto version = [&] { return world.groups.snapshot().text()[4]; };
  Reader& old = settled(kEager);
  EXPECT_EQ(version(), 1);
  settled(kConsumer);
  EXPECT_EQ(version(), 4);
  remove(old);
  EXPECT_EQ(version(), 3);
}

TEST_F(MigrationTest, AShorterSessionHoldsFromTheNextHeartbeat) {
  Reader& member = settled(kConsumer);
  world.topics.settings.consumer_session_timeout_ms = 2'000;
  member.step();
  world.wait(2'000);
  EXPECT_EQ(state(), State::kEmpty);
}

TEST(ClassicBytesTest, ACutSubscriptionOrAssignmentIsNone) {
  const Slice owning = subscription_owning({3, 1});
  EXPECT_EQ(read_subscription(owning.bytes()).value().owned, (NamedPartitions{{"t", {1, 3}}}));
  const std::size_t of_version_0 = subscription({"t"}).size();
  EXPECT_TRUE(read_subscription(owning.sub(0, of_version_0).bytes())) << "as sarama and kafkajs send it";
  for (std::size_t size = of_version_0 + 1; size < owning.size(); ++size)
    EXPECT_FALSE(read_subscription(owning.sub(0, size).bytes())) << size;
  const Slice part = write_assignment({{"t", {1, 300}}});
  EXPECT_EQ(part.text(), std::string_view("\0\0\0\0\0\1\0\1t\0\0\0\2\0\0\0\1\0\0\1\x2c\0\0\0\0", 25));
  for (std::size_t size = 1; size + 4 < part.size(); ++size)
    EXPECT_FALSE(read_assignment(part.sub(0, size).bytes())) << size;
}

}  // namespace
}  // namespace kontiki::group
