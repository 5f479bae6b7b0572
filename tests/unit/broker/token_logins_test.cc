// Clients that log in with a token, log in again before it ends, and appear in the audit log.
#include "kafka/messages/alter_client_quotas.h"
#include "kafka/messages/alter_user_scram_credentials.h"
#include "kafka/messages/create_acls.h"
#include "kafka/messages/create_topics.h"
#include "login.h"
#include "sasl/bearer.h"
#include "sasl/jwt.h"
#include "share_fixture.h"
#include "support/token_signer.h"

#include <gmock/gmock.h>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;
using testing::HasSubstr;

class TokenLoginsTest : public testing::Test {
 protected:
  explicit TokenLoginsTest(const AccessOptions& access = {}) : world(options(access)) {
    world.create_topic("t", 1, 1);
    EXPECT_EQ(log_in(admin, sasl::Mechanism::kPlain, "admin", kPassword), ErrorCode::kNone);
    EXPECT_TRUE(
        world.wait([&] { return world.broker(0).shard(0).cluster().level() == metadata::kLevelMax; }));
    EXPECT_TRUE(
        world.submit(0, metadata::SetGroupConfigs{"g", {{"share.auto.offset.reset", "earliest"}}, {}}));
    EXPECT_TRUE(world.submit(
        0, metadata::ChangeAcls{
               {{.principal = "Group:ops", .name = "t"},
                {.principal = "Group:ops", .resource = metadata::AclResource::kGroup, .name = "g"}},
               {}}));
    world.sim().run_for(kSecond / 100);  // until all shards know
  }
  World::Options options(AccessOptions access) {
    access.check_token = [this, keys = signer.keys()](
                             std::string_view text,
                             std::int64_t wall_ms) -> Result<sasl::Token, sasl::TokenError> {
      if (world.sim().now_us() < keys_come_us)
        return unexpected(sasl::TokenError{"", sasl::TokenError::Kind::kAwaitingKeys});
      return sasl::check_jwt(text, keys, {.issuer = "id", .audiences = {"kontiki"}, .skew_ms = 2000},
                             wall_ms);
    };
    access.audit = [this](AuditEvent event) { events.push_back(std::move(event)); };
    World::Options made{.shards = 2, .acls = true, .access = std::move(access)};
    made.users = {{"admin", sasl::credentials_of(kPassword)}};
    return made;
  }

  std::string token(std::string_view user = "alice", double seconds = 10, std::string_view group = "ops",
                    std::string_view audience = "kontiki") {
    const double now = static_cast<double>(world.node(0).clock().wall_ms()) / 1000;
    return signer.sign(
        fmt::format(R"({{"iss":"id","aud":"{}","sub":"{}","groups":["{}"],"iat":{},"exp":{}}})", audience,
                    user, group, now, now + seconds));
  }
  static kafka::SaslAuthenticateResponse enter(TestClient& client, const std::string& text) {
    EXPECT_EQ(client.call(kafka::SaslHandshakeRequest{"OAUTHBEARER"}, 1).error_code, ErrorCode::kNone);
    return client.call(kafka::SaslAuthenticateRequest{Slice::copy_of(sasl::bearer_message(text))}, 2);
  }
  static void expect_refusal(TestClient& client, const std::string& text, const std::string& reason) {
    const auto answer = enter(client, text);
    EXPECT_EQ(answer.error_code, ErrorCode::kSaslAuthenticationFailed);
    EXPECT_THAT(answer.error_message.value_or(""), HasSubstr(reason));
    EXPECT_TRUE(client.wait_closed());
  }
  // kNetworkException if the connection closes.
  static ErrorCode produce(TestClient& client, const std::string& topic = "t") {
    const auto id = client.send(produce_of(topic, 0, batch_of({"v"})), kProduceVersion);
    const auto answer = client.try_receive<kafka::ProduceRequest>(id, kProduceVersion);
    return answer ? only(*answer).error_code : ErrorCode::kNetworkException;
  }
  ErrorCode add_rule(const std::string& principal, const std::string& host) {
    return admin.call(kafka::CreateAclsRequest{{{2, "t", 3, principal, host, 3, 3}}}, 2)
        .results.at(0)
        .error_code;
  }

  support::TokenSigner signer;
  std::int64_t keys_come_us = 0;
  std::vector<AuditEvent> events;
  World world;
  TestClient admin = world.client(0);
  TestClient alice = world.client(0);
};

TEST_F(TokenLoginsTest, TheGroupsOfTheNewestTokenGiveTheRights) {
  EXPECT_NEAR(static_cast<double>(enter(alice, token()).session_lifetime_ms), 10'000, 100);
  EXPECT_EQ(produce(alice), ErrorCode::kNone);
  EXPECT_EQ(enter(alice, token("alice", 10, "guests")).error_code, ErrorCode::kNone);
  EXPECT_EQ(produce(alice), ErrorCode::kTopicAuthorizationFailed);
}

TEST_F(TokenLoginsTest, ARefusalHasItsReason) {
  for (const auto& [text, reason] :
       {std::pair(token("alice", 10, "ops", "mail"), "audience"), std::pair(token("alice", -3), "expired"),
        std::pair(token("admin"), "--users"), std::pair(std::string("opaque"), "no signed JWT")}) {
    TestClient client = world.client(0);
    expect_refusal(client, text, reason);
    EXPECT_EQ(events.back().kind, AuditEvent::Kind::kLoginRefused);
    EXPECT_THAT(events.back().reason, HasSubstr(reason));
  }
}

TEST_F(TokenLoginsTest, ARequestAfterTheEndClosesTheConnection) {
  EXPECT_GE(enter(alice, token("alice", -1)).session_lifetime_ms, 1) << "0 would be an endless login";
  EXPECT_EQ(produce(alice), ErrorCode::kNone);
  world.sim().run_for(kSecond);
  EXPECT_EQ(produce(alice), ErrorCode::kNetworkException);
}

TEST_F(TokenLoginsTest, TheEndMovesToAnotherShardWithTheConnection) {
  world.create_topic("wide", 2, 1);
  EXPECT_TRUE(world.submit(0, metadata::ChangeAcls{{{.principal = "Group:ops", .name = "wide"}}, {}}));
  for (const std::int32_t partition : {0, 1, 1, 0}) {
    TestClient client = world.client(0);
    enter(client, token());
    for (int i = 0; i < 40; ++i)
      ASSERT_EQ(only(client.call(produce_of("wide", partition, batch_of({"v"})), kProduceVersion)).error_code,
                ErrorCode::kNone);
    world.sim().run_for(12 * kSecond);
    EXPECT_EQ(produce(client), ErrorCode::kNetworkException);
  }
}

TEST_F(TokenLoginsTest, ALaterLoginKeepsItsUserAndItsMechanism) {
  enter(alice, token());
  expect_refusal(alice, token("bob"), "belongs to the user");
  TestClient other = world.client(0);
  enter(other, token());
  EXPECT_EQ(other.call(kafka::SaslHandshakeRequest{"PLAIN"}, 1).error_code, ErrorCode::kIllegalSaslState);
  EXPECT_TRUE(other.wait_closed());
}

TEST_F(TokenLoginsTest, ALaterLoginIsAnsweredBehindAFetchThatWaits) {
  enter(alice, token());
  const auto fetch = alice.send(fetch_of("t", 0, 0, 3000), kFetchVersion);
  const auto handshake = alice.send(kafka::SaslHandshakeRequest{"OAUTHBEARER"}, 1);
  EXPECT_EQ(only(alice.receive<kafka::FetchRequest>(fetch, kFetchVersion)).error_code, ErrorCode::kNone);
  EXPECT_EQ(alice.receive<kafka::SaslHandshakeRequest>(handshake, 1).error_code, ErrorCode::kNone);
  world.sim().run_for(10 * kSecond);
  EXPECT_EQ(produce(alice), ErrorCode::kNetworkException) << "half a login prolongs nothing";
}

TEST_F(TokenLoginsTest, AWorkerKeepsItsJobBeyondTheEndOfItsToken) {
  ShareClient worker(world, 0, "a");
  enter(worker.client(), token());
  produce(admin);
  EXPECT_EQ(worker.get(worker.fetch()), delivered(0, 0));
  world.sim().run_for(15 * kSecond);
  EXPECT_EQ(enter(worker.client(), token()).error_code, ErrorCode::kNone);
  EXPECT_EQ(worker.acknowledge(1, 0, 0), ErrorCode::kNone);
}

TEST_F(TokenLoginsTest, AConnectionThatIsClosedForItsTokenReleasesNoJob) {
  ShareClient worker(world, 0, "a");
  enter(worker.client(), token());
  produce(admin);
  EXPECT_EQ(worker.get(worker.fetch()), delivered(0, 0));
  world.sim().run_for(15 * kSecond);
  EXPECT_EQ(produce(worker.client()), ErrorCode::kNetworkException);
  ShareClient other(world, 0, "b");
  enter(other.client(), token("bob", 100));
  EXPECT_THAT(other.get(other.fetch(1, 5000)), testing::IsEmpty());
  EXPECT_EQ(other.get(other.fetch(1, 20'000)), delivered(0, 0, 2)) << "when its lock ends";
}

TEST_F(TokenLoginsTest, ALoginWaitsForKeysThatAreOnTheirWay) {
  for (int login = 0; login < 2; ++login) {
    keys_come_us = world.sim().now_us() + kSecond;
    EXPECT_EQ(enter(alice, token()).error_code, ErrorCode::kNone);
    EXPECT_GE(world.sim().now_us(), keys_come_us);
    EXPECT_EQ(produce(alice), ErrorCode::kNone);
  }
}

TEST_F(TokenLoginsTest, ANewAdministratorOfTheSameNameEndsTheLogin) {
  enter(alice, token());
  EXPECT_TRUE(world.submit(0, metadata::SetUserCredentials{"bob", sasl::credentials_of(kPassword), {}}));
  EXPECT_EQ(produce(alice), ErrorCode::kNone);
  world.broker(0).set_users({{"alice", sasl::credentials_of(kPassword)}});
  EXPECT_TRUE(alice.wait_closed());
}

TEST_F(TokenLoginsTest, ARuleThatCouldHaveNoEffectIsRefused) {
  EXPECT_EQ(add_rule("Group:admin", "10.0.0.0/8"), ErrorCode::kNone);
  for (const char* principal : {"Group:*", "Group:", "Team:a", "ops"})
    EXPECT_EQ(add_rule(principal, "*"), ErrorCode::kInvalidRequest);
  EXPECT_EQ(add_rule("User:bob", "10.0.0.1/8"), ErrorCode::kInvalidRequest);
}

TEST_F(TokenLoginsTest, TheAuditLogHasRefusalsAndChangesWithoutSecrets) {
  enter(alice, token());
  EXPECT_THAT(events.back().groups, testing::ElementsAre("ops"));
  events.clear();
  enter(alice, token());
  produce(alice);
  kafka::CreateTopicsRequest create;
  create.topics.push_back({"new", 1, 1, {}, {{"ssl.key.password", "hunter2"}}});
  create.validate_only = true;
  admin.call(create, 5);
  EXPECT_TRUE(events.empty());

  produce(alice, "other");
  ASSERT_EQ(events.size(), 1u);
  EXPECT_EQ(events[0].kind, AuditEvent::Kind::kRequestRefused);
  EXPECT_EQ(events[0].missing, (std::vector<AuditEvent::Right>{{"write", "topic", "other"}}));

  create.validate_only = false;
  admin.call(create, 5);
  kafka::AlterUserScramCredentialsRequest password;
  password.upsertions.push_back(
      {"bob", 1, 4096, Slice::copy_of("hunter2"), Slice::copy_of("hunter2 hunter2 hunter2 hunter2 ")});
  admin.call(password, 0);
  ASSERT_EQ(events.size(), 3u);
  EXPECT_THAT(events[1].errors, testing::ElementsAre("INVALID_CONFIG"));
  EXPECT_EQ(events[2].kind, AuditEvent::Kind::kChange);
  EXPECT_EQ(events[2].user, "admin");
  EXPECT_THAT(events[2].details, HasSubstr(R"("name":"bob")"));
  EXPECT_THAT(events[1].details + events[2].details, testing::Not(HasSubstr("hunter2")));
}

TEST_F(TokenLoginsTest, AChangeIsInTheAuditLogThoughItsClientLeft) {
  events.clear();
  kafka::CreateTopicsRequest create;
  create.topics.push_back({"new", 1, 1, {}, {}});
  admin.send(create, 5);
  admin.send_raw(Slice::copy_of("no frame"));
  ASSERT_TRUE(world.wait([&] { return !events.empty(); }));
  EXPECT_EQ(events[0].kind, AuditEvent::Kind::kChange);
  EXPECT_FALSE(events[0].is_answered);
}

class ThrottledLoginsTest : public TokenLoginsTest {
 protected:
  ThrottledLoginsTest() {
    kafka::AlterClientQuotasRequest request;
    request.entries.push_back({{{"user", "alice"}}, {{"producer_byte_rate", 1000, false}}});
    EXPECT_EQ(admin.call(request, 1).entries.at(0).error_code, ErrorCode::kNone);
    world.sim().run_for(kSecond / 100);  // until all shards know
    enter(alice, token());
  }
  // Each batch takes about a second of the quota.
  std::vector<std::int32_t> send_batches(int count) {
    std::vector<std::int32_t> ids;
    for (int i = 0; i < count; ++i)
      ids.push_back(alice.send(produce_of("t", 0, batch_of({std::string(900, 'x')})), kProduceVersion));
    return ids;
  }
  std::int64_t count_answers(const std::vector<std::int32_t>& ids) {
    std::int64_t answers = 0;
    for (const auto id : ids) {
      const auto answer = alice.try_receive<kafka::ProduceRequest>(id, kProduceVersion);
      if (!answer) break;
      EXPECT_EQ(only(*answer).base_offset, answers++);
    }
    return answers;
  }
};

TEST_F(ThrottledLoginsTest, ALoginBehindThrottledBatchesIsInTime) {
  const auto batches = send_batches(30);
  const auto handshake = alice.send(kafka::SaslHandshakeRequest{"OAUTHBEARER"}, 1);
  ASSERT_EQ(count_answers(batches), 30);
  EXPECT_EQ(alice.receive<kafka::SaslHandshakeRequest>(handshake, 1).error_code, ErrorCode::kNone);
  const kafka::SaslAuthenticateRequest login{Slice::copy_of(sasl::bearer_message(token()))};
  EXPECT_EQ(alice.call(login, 2).error_code, ErrorCode::kNone);
  EXPECT_EQ(produce(alice), ErrorCode::kNone);
  world.sim().run_for(13 * kSecond);
  EXPECT_EQ(produce(alice), ErrorCode::kNetworkException) << "the quota no longer holds it back";
}

TEST_F(ThrottledLoginsTest, AnEndedLoginLastsAMinuteAndEachWrittenBatchIsAnswered) {
  const std::int64_t since_us = world.sim().now_us();
  const std::int64_t answers = count_answers(send_batches(120));
  EXPECT_NEAR(static_cast<double>(world.sim().now_us() - since_us) / kSecond, 71, 3);
  EXPECT_TRUE(alice.wait_closed());
  EXPECT_EQ(only(admin.call(produce_of("t", 0, batch_of({"v"})), kProduceVersion)).base_offset, answers);
}

class LenientLoginsTest : public TokenLoginsTest {
 protected:
  LenientLoginsTest() : TokenLoginsTest({.login_ms_max = 5000, .allows_without_rule = true}) {}
};

TEST_F(LenientLoginsTest, AResourceWithoutRulesIsOpen) {
  world.create_topic("free", 1, 1);
  enter(alice, token("alice", 10, "guests"));
  EXPECT_EQ(produce(alice, "free"), ErrorCode::kNone);
  EXPECT_EQ(produce(alice, "t"), ErrorCode::kTopicAuthorizationFailed);
}

TEST_F(LenientLoginsTest, TheBrokersLimitEndsTokensAndPasswords) {
  EXPECT_EQ(enter(alice, token()).session_lifetime_ms, 5000);
  world.sim().run_for(6 * kSecond);
  EXPECT_EQ(produce(alice), ErrorCode::kNetworkException);
  EXPECT_EQ(log_in(admin, sasl::Mechanism::kPlain, "admin", kPassword), ErrorCode::kNone);
  EXPECT_EQ(produce(admin), ErrorCode::kNone);
  world.sim().run_for(6 * kSecond);
  EXPECT_EQ(produce(admin), ErrorCode::kNetworkException);
}

}  // namespace
}  // namespace kontiki::broker
