// A broker whose metadata is old gives no final refusal of a login, a right or a topic.

#include "kafka/messages/metadata.h"
#include "kafka/messages/redrive_dead_letters.h"
#include "kafka/messages/schedules.h"
#include "login.h"

namespace kontiki::broker {
namespace {

// The parameter: the broker that falls behind leads the metadata.
class OldMetadata : public testing::TestWithParam<bool> {
 protected:
  using Error = kafka::ErrorCode;

  OldMetadata() {
    world.create_topic("t", 1, 3);
    world.sim().run_for(5 * kSecond);
    while (world.broker(old).controller().replica().is_leader() != GetParam()) ++old;
    add_user("alice");
  }
  static World::Options options() {
    World::Options options = kThree;
    options.users = {{"admin", sasl::credentials_of(kPassword)}};
    options.acls = true;
    return options;
  }
  void change(metadata::CommandBody command) {
    EXPECT_EQ(world.submit(other_than(old), std::move(command)).value().error, metadata::Error::kNone);
  }
  void add_user(const char* name) {
    change(metadata::SetUserCredentials{name, sasl::credentials_of(kPassword), {}});
  }
  void let_alice_see() {
    change(metadata::ChangeAcls{{{.principal = "User:alice",
                                  .resource = metadata::AclResource::kTopic,
                                  .name = "t",
                                  .operation = metadata::AclOperation::kDescribe}},
                                {}});
  }
  static void enter(TestClient& client, const char* user) {
    EXPECT_EQ(log_in(client, sasl::Mechanism::kPlain, user, kPassword), Error::kNone);
  }
  static kafka::MetadataRequest about(const char* topic) {
    kafka::MetadataRequest request;
    request.topics.emplace().emplace_back().name = topic;
    request.allow_auto_topic_creation = false;
    return request;
  }
  // A paused broker does not notice that the others go on. The cut keeps their messages from its sockets.
  void fall_behind() {
    world.node(old).pause();
    world.cut_off(old);
    world.sim().run_for(5 * kSecond);
  }
  // It reads the requests of its clients first.
  void come_back() {
    world.sim().run_for(kSecond);
    world.node(old).resume();
    world.sim().run_for(kSecond / 100);
    world.sim().network().heal_all();
  }

  World world{options()};
  std::size_t old = 0;
};
INSTANTIATE_TEST_SUITE_P(, OldMetadata, testing::Bool());

TEST_P(OldMetadata, ACurrentBrokerRefusesWithoutWritingToTheLog) {
  world.sim().run_for(kSecond);
  const Index before = world.broker(old).shard(0).cluster().applied();
  TestClient stranger = world.client(old), alice = world.client(old), admin = world.client(old);
  EXPECT_EQ(log_in(stranger, sasl::Mechanism::kScramSha256, "alice", "wrong"),
            Error::kSaslAuthenticationFailed);
  enter(alice, "alice");
  const auto first = alice.send(about("t"), 9), second = alice.send(about("u"), 9);
  for (const auto id : {first, second})
    EXPECT_EQ(alice.receive<kafka::MetadataRequest>(id, 9).topics.at(0).error_code,
              Error::kTopicAuthorizationFailed);
  enter(admin, "admin");
  EXPECT_EQ(admin.call(about("u"), 9).topics.at(0).error_code, Error::kUnknownTopicOrPartition);
  EXPECT_EQ(world.broker(old).shard(0).cluster().applied(), before);
}

TEST_P(OldMetadata, ANewUserLosesOnlyItsConnection) {
  for (const bool returns : {true, false}) {
    const char* user = returns ? "bob" : "carol";
    TestClient client = world.client(old);
    client.call(kafka::SaslHandshakeRequest{"PLAIN"}, 1);
    fall_behind();
    add_user(user);
    const std::string message = sasl::LoginClient(sasl::Mechanism::kPlain, user, kPassword).first();
    client.send(kafka::SaslAuthenticateRequest{Slice::copy_of(message)}, 1);
    returns ? come_back() : world.node(old).resume();
    EXPECT_TRUE(client.wait_closed());
    EXPECT_EQ(client.answers(), 0u) << user;
  }
}

TEST_P(OldMetadata, ANewRightAndANewTopicCountAfterAPause) {
  TestClient alice = world.client(old), admin = world.client(old);
  enter(alice, "alice");
  enter(admin, "admin");
  fall_behind();
  let_alice_see();
  change(metadata::CreateTopic{"u", Uuid{{7}}, {}, {{World::node_id(other_than(old))}}});
  const auto of_right = alice.send(about("t"), 9), of_topic = admin.send(about("u"), 9);
  come_back();
  EXPECT_EQ(alice.receive<kafka::MetadataRequest>(of_right, 9).topics.at(0).error_code, Error::kNone);
  EXPECT_EQ(admin.receive<kafka::MetadataRequest>(of_topic, 9).topics.at(0).error_code, Error::kNone);
}

TEST_P(OldMetadata, SchedulesAndRedrivesFindANewQueueAfterAPause) {
  TestClient planner = world.client(old), sender = world.client(old);
  enter(planner, "admin");
  enter(sender, "admin");
  fall_behind();
  change(metadata::CreateTopic{"q",
                               Uuid{{7}},
                               {{"queue.enable", "true"}, {"errors.deadletterqueue.group.enable", "true"}},
                               {{World::node_id(other_than(old))}}});
  const auto planned = planner.send(
      kafka::ChangeScheduleRequest{"create", {"tick", "q", 0, "", 4000, "", Slice::copy_of(as_bytes("v"))}},
      0);
  const auto sent = sender.send(kafka::RedriveDeadLettersRequest{.topic = "q", .target_topic = ""}, 0);
  come_back();
  EXPECT_EQ(planner.receive<kafka::ChangeScheduleRequest>(planned, 0).error_code, Error::kNone);
  EXPECT_EQ(sender.receive<kafka::RedriveDeadLettersRequest>(sent, 0).error_code,
            Error::kNotLeaderOrFollower);
}

TEST_P(OldMetadata, ABrokerThatIsCutOffDeniesNoRight) {
  TestClient alice = world.client(old);
  enter(alice, "alice");
  world.cut_off(old);
  world.sim().run_for(5 * kSecond);
  alice.send(produce_of("t", 0, batch_of({"v"})), kProduceVersion);
  EXPECT_TRUE(alice.wait_closed());
  EXPECT_EQ(alice.answers(), 0u);
}

}  // namespace
}  // namespace kontiki::broker
