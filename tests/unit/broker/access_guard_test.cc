// No broker serves with weaker access settings than its cluster has, and no rule is stored in vain.
#include "kafka/messages/alter_configs.h"
#include "kafka/messages/create_acls.h"
#include "kafka/messages/delete_acls.h"
#include "kafka/messages/describe_acls.h"
#include "login.h"
#include "sim/cluster/process_exit.h"
#include "support/kafka_printer.h"
#include "world.h"

#include <gmock/gmock.h>

#include <string>

namespace kontiki::broker {
namespace {

class AccessGuardTest : public testing::Test {
 protected:
  struct Flags {
    bool users = false;
    bool acls = false;
    bool prepares = false;
    bool certificates = false;
    bool accepts_weaker = false;
  };

  // The fourth broker joins the three seeds. None of them runs yet.
  AccessGuardTest() {
    for (std::size_t i = 0; i < world.size(); ++i) world.crash(i);
  }
  void start(std::size_t i, Flags flags) {
    if (world.runs(i)) world.crash(i);
    world.cluster().edit_next_options([flags](BrokerOptions& options) {
      if (flags.users) options.users = {{"admin", sasl::credentials_of(kPassword)}};
      options.acls = flags.acls;
      options.access.prepares_acls = flags.prepares;
      options.access.requires_certificates = flags.certificates;
      options.access.accepts_weaker = flags.accepts_weaker;
    });
    world.start(i);
  }
  void found(Flags flags) {
    for (std::size_t i = 0; i < 3; ++i) start(i, flags);
    ASSERT_TRUE(world.wait_ready());
  }
  // The message with which the broker ends. It is empty if the broker serves.
  std::string refusal_of(std::size_t i, Flags flags) {
    start(i, flags);
    try {
      EXPECT_TRUE(world.wait([&] { return world.broker(i).shards_open(); }));
      EXPECT_TRUE(world.wait_ready());
    } catch (const sim::ProcessExit& exit) {
      EXPECT_EQ(exit.reason, Reason::kUsage);
      world.crash(i);
      return exit.message;
    }
    return {};
  }
  kafka::ErrorCode add_rule() {
    TestClient client = world.client(0);
    EXPECT_EQ(log_in(client, sasl::Mechanism::kPlain, "admin", kPassword), kafka::ErrorCode::kNone);
    constexpr std::int8_t kTopic = 2, kLiteral = 3, kRead = 3, kDeny = 2;
    kafka::CreateAclsRequest request;
    request.creations.push_back({kTopic, "t", kLiteral, "User:intern", "*", kRead, kDeny});
    return client.call(request, 3).results.at(0).error_code;
  }

  const sim::FatalThrows fatal_throws;
  World world{{.nodes = 4, .seeds = 3}};
};

TEST_F(AccessGuardTest, AWeakerBrokerEndsBeforeItIsRegistered) {
  found({.users = true, .acls = true, .certificates = true});
  EXPECT_THAT(refusal_of(3, {}), testing::HasSubstr("with --users and --acls and --tls-client-ca,"));
  EXPECT_THAT(refusal_of(3, {.users = true, .prepares = true, .certificates = true}),
              testing::HasSubstr("with --acls,"));
  EXPECT_EQ(world.broker(0).shard(0).cluster().nodes().size(), 3u);
  EXPECT_EQ(refusal_of(3, {.users = true, .acls = true, .certificates = true}), "");
}

TEST_F(AccessGuardTest, AFounderWithoutTheLoginsOfAnotherEnds) {
  start(0, {.users = true});
  start(1, {.users = true});
  start(2, {});
  EXPECT_THROW(world.sim().run_for(30 * kSecond), sim::ProcessExit);
  world.crash(2);
  EXPECT_TRUE(world.wait_ready());
  EXPECT_THAT(refusal_of(2, {}), testing::HasSubstr("with --users,"));
}

TEST_F(AccessGuardTest, LoginsAreTurnedOnBrokerByBroker) {
  found({});
  EXPECT_EQ(refusal_of(0, {.users = true}), "");
  EXPECT_EQ(refusal_of(1, {}), "") << "one broker does not bind the older ones";
  EXPECT_NE(refusal_of(3, {}), "") << "but it binds a new one";
  EXPECT_NE(refusal_of(0, {}), "") << "and itself";
  EXPECT_EQ(refusal_of(0, {.users = true}), "");
  EXPECT_EQ(refusal_of(1, {.users = true}), "");
  EXPECT_NE(refusal_of(2, {}), "") << "a majority binds all";
  EXPECT_EQ(refusal_of(2, {.users = true}), "");
}

TEST_F(AccessGuardTest, LoginsAreTurnedOffOnlyOnPurpose) {
  found({.users = true});
  EXPECT_NE(refusal_of(0, {}), "");
  for (std::size_t i = 0; i < 3; ++i) EXPECT_EQ(refusal_of(i, {.accepts_weaker = true}), "");
  for (std::size_t i = 0; i < 4; ++i) EXPECT_EQ(refusal_of(i, {}), "");
}

TEST_F(AccessGuardTest, AClientCannotMakeTheClusterForget) {
  found({.users = true});
  TestClient client = world.client(0);
  ASSERT_EQ(log_in(client, sasl::Mechanism::kPlain, "admin", kPassword), kafka::ErrorCode::kNone);
  constexpr std::int8_t kBroker = 4;
  kafka::AlterConfigsRequest request;
  for (std::size_t i = 0; i < 3; ++i)
    request.resources.push_back({kBroker, std::to_string(World::node_id(i).value), {}});
  for (const auto& one : client.call(request, 2).responses)
    EXPECT_EQ(one.error_code, kafka::ErrorCode::kNone);
  EXPECT_NE(refusal_of(1, {}), "");
}

TEST_F(AccessGuardTest, ARuleIsRefusedUnlessItAppliesOrIsPrepared) {
  found({.users = true});
  EXPECT_EQ(add_rule(), kafka::ErrorCode::kSecurityDisabled);
  EXPECT_EQ(world.broker(0).shard(0).cluster().acls().size(), 0u);
  ASSERT_EQ(refusal_of(0, {.users = true, .prepares = true}), "");
  EXPECT_EQ(add_rule(), kafka::ErrorCode::kNone);
  EXPECT_EQ(world.broker(0).shard(0).cluster().acls().size(), 1u);
}

TEST_F(AccessGuardTest, StoredRulesWithoutEffectAreListedAsSuchAndCanBeDeleted) {
  found({.users = true, .prepares = true});
  ASSERT_EQ(add_rule(), kafka::ErrorCode::kNone);
  ASSERT_EQ(refusal_of(0, {.users = true}), "");
  TestClient client = world.client(0);
  ASSERT_EQ(log_in(client, sasl::Mechanism::kPlain, "admin", kPassword), kafka::ErrorCode::kNone);
  constexpr std::int8_t kAny = 1;
  const kafka::DescribeAclsRequest all{kAny, std::nullopt, kAny, std::nullopt, std::nullopt, kAny, kAny};
  const auto listed = client.call(all, 3);
  EXPECT_EQ(listed.resources.size(), 1u);
  EXPECT_THAT(listed.error_message.value_or(""), testing::HasSubstr("ACLs are off"));
  kafka::DeleteAclsRequest deletion;
  deletion.filters.push_back({kAny, std::nullopt, kAny, std::nullopt, std::nullopt, kAny, kAny});
  EXPECT_EQ(client.call(deletion, 3).filter_results.at(0).matching_acls.size(), 1u);
  EXPECT_EQ(client.call(all, 3).error_code, kafka::ErrorCode::kSecurityDisabled);
}

}  // namespace
}  // namespace kontiki::broker
