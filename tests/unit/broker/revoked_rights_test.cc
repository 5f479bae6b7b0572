// A right or a login that is taken away ends the reads and writes that depend on it, also on open connections.

#include "broker/replicas/partition_host.h"
#include "kafka/messages/settle_jobs.h"
#include "kafka/messages/take_jobs.h"
#include "login.h"
#include "share_fixture.h"

#include <gmock/gmock.h>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;

class RevokedRightsTest : public testing::Test {
 protected:
  RevokedRightsTest() {
    world.create_topic("t", 1, 1);
    EXPECT_TRUE(
        world.wait([&] { return world.broker(0).shard(0).cluster().level() == metadata::kLevelMax; }));
    change(metadata::SetUserCredentials{"alice", sasl::credentials_of(kPassword), {}});
    change(metadata::SetGroupConfigs{"g", {{"share.auto.offset.reset", "earliest"}}, {}});
    change(metadata::ChangeAcls{
        {read(metadata::AclResource::kTopic, "t"), read(metadata::AclResource::kGroup, "g")}, {}});
    enter(admin, "admin");
  }
  static World::Options options() {
    World::Options options{.shards = 2};
    options.users = {{"admin", sasl::credentials_of(kPassword)}};
    options.acls = true;
    return options;
  }
  static metadata::Acl read(metadata::AclResource resource, const char* name) {
    return {.principal = "User:alice",
            .resource = resource,
            .name = name,
            .operation = metadata::AclOperation::kRead};
  }
  static void enter(TestClient& client, const char* user) {
    EXPECT_EQ(log_in(client, sasl::Mechanism::kPlain, user, kPassword), ErrorCode::kNone);
  }
  void change(metadata::CommandBody command) {
    EXPECT_EQ(world.submit(0, std::move(command))->error, metadata::Error::kNone);
    world.sim().run_for(kSecond / 100);  // until all shards know
  }
  void produce() {
    EXPECT_EQ(only(admin.call(produce_of("t", 0, batch_of({"v"})), kProduceVersion)).error_code,
              ErrorCode::kNone);
  }

  World world{options()};
  TestClient admin = world.client(0);
};

TEST_F(RevokedRightsTest, TakesAndVerdictsNeedTheRightsToReadTheTopicAndTheGroup) {
  TestClient alice = world.client(0);
  enter(alice, "alice");
  produce();
  const Uuid id = world.broker(0).shard(0).cluster().topic("t")->id;
  kafka::TakeJobsRequest take{.group_id = "g", .topic_id = id, .partitions = {0}, .member_id = "m"};
  kafka::SettleJobsRequest settle{"g", id, {{0, 0, 1, "m"}}};
  EXPECT_EQ(alice.call(take, 0).partitions.size(), 1u);
  take.group_id = settle.group_id = "other";
  EXPECT_EQ(alice.call(take, 0).error_code, ErrorCode::kGroupAuthorizationFailed);
  EXPECT_EQ(alice.call(settle, 0).error_code, ErrorCode::kGroupAuthorizationFailed);
  take.group_id = settle.group_id = "g";
  change(metadata::ChangeAcls{{}, {read(metadata::AclResource::kTopic, "t")}});
  EXPECT_EQ(alice.call(take, 0).error_code, ErrorCode::kTopicAuthorizationFailed);
  EXPECT_EQ(alice.call(settle, 0).error_code, ErrorCode::kTopicAuthorizationFailed);
}

TEST_F(RevokedRightsTest, AShareSessionGetsRecordsOnlyWhileItsUserMayReadThem) {
  ShareClient a(world, 0, "a");
  enter(a.client(), "alice");
  produce();
  EXPECT_EQ(a.get(a.fetch()), delivered(0, 0));
  change(metadata::ChangeAcls{{}, {read(metadata::AclResource::kTopic, "t")}});
  produce();
  auto refused = a.client().call(a.fetch(), kShareVersion).responses.at(0).partitions.at(0);
  EXPECT_EQ(refused.error_code, ErrorCode::kTopicAuthorizationFailed);
  EXPECT_THAT(refused.acquired_records, testing::IsEmpty());
  refused = a.client().call(a.fetch_and(1, 0, 0), kShareVersion).responses.at(0).partitions.at(0);
  EXPECT_EQ(refused.acknowledge_error_code, ErrorCode::kTopicAuthorizationFailed);
  EXPECT_EQ(a.acknowledge(1, 0, 0), ErrorCode::kTopicAuthorizationFailed);
  EXPECT_EQ(world.host(0, "t", 0)->share_start("g"), Offset(0));

  change(metadata::ChangeAcls{{read(metadata::AclResource::kTopic, "t")}, {}});
  EXPECT_EQ(a.get(a.fetch()), delivered(1, 1));
}

TEST_F(RevokedRightsTest, AFetchThatWaitsGetsNothingThatComesAfterTheRule) {
  ShareClient a(world, 0, "a");
  TestClient consumer = world.client(0);
  enter(a.client(), "alice");
  enter(consumer, "alice");
  const auto shared = a.client().send(a.fetch(500, 20'000), kShareVersion);
  const auto fetched = consumer.send(fetch_of("t", 0, 0, 20'000), kFetchVersion);
  world.sim().run_for(kSecond);
  change(metadata::ChangeAcls{{}, {read(metadata::AclResource::kTopic, "t")}});
  produce();
  EXPECT_THAT(ShareClient::offsets_of(a.client().receive<kafka::ShareFetchRequest>(shared, kShareVersion)),
              testing::IsEmpty());
  EXPECT_THAT(values_of(only(consumer.receive<kafka::FetchRequest>(fetched, kFetchVersion))),
              testing::IsEmpty());
}

TEST_F(RevokedRightsTest, ATakeThatWaitsLocksNothingThatComesAfterTheRule) {
  TestClient alice = world.client(0);
  enter(alice, "alice");
  const Uuid id = world.broker(0).shard(0).cluster().topic("t")->id;
  kafka::TakeJobsRequest take{
      .group_id = "g", .topic_id = id, .partitions = {0}, .member_id = "m", .max_wait_ms = 20'000};
  const auto waiting = alice.send(take, 0);
  world.sim().run_for(kSecond);
  change(metadata::ChangeAcls{{}, {read(metadata::AclResource::kGroup, "g")}});
  produce();
  EXPECT_THAT(alice.receive<kafka::TakeJobsRequest>(waiting, 0).partitions, testing::IsEmpty());
  EXPECT_EQ(alice.call(take, 0).error_code, ErrorCode::kGroupAuthorizationFailed);
  take.member_id = "other";
  EXPECT_EQ(admin.call(take, 0).partitions.at(0).acquired_records.at(0).delivery_count, 1);
}

TEST_F(RevokedRightsTest, DeletingAUserClosesItsConnectionsAndANewPasswordDoesNot) {
  TestClient alice = world.client(0);
  enter(alice, "alice");
  const auto credentials = sasl::credentials_of("another one");
  change(metadata::SetUserCredentials{"alice", credentials, {}});
  EXPECT_EQ(only(alice.call(fetch_of("t", 0, 0), kFetchVersion)).error_code, ErrorCode::kNone);
  metadata::SetUserCredentials deletion{"alice", {}, {}};
  for (const auto& [mechanism, credential] : credentials) deletion.remove.push_back(mechanism);
  change(deletion);
  EXPECT_TRUE(alice.wait_closed());
  produce();
}

TEST_F(RevokedRightsTest, AUserThatLeavesTheFileLosesItsConnectionsOrItsPrivilege) {
  TestClient alice = world.client(0);
  world.broker(0).set_users({{"alice", sasl::credentials_of(kPassword)}});
  EXPECT_TRUE(admin.wait_closed());
  enter(alice, "alice");
  const auto writes = [&] {
    return only(alice.call(produce_of("t", 0, batch_of({"v"})), kProduceVersion)).error_code;
  };
  EXPECT_EQ(writes(), ErrorCode::kNone);
  world.broker(0).set_users({{"admin", sasl::credentials_of(kPassword)}});
  world.sim().run_for(kSecond / 100);
  EXPECT_EQ(writes(), ErrorCode::kTopicAuthorizationFailed);
}

}  // namespace
}  // namespace kontiki::broker
