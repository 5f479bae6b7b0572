// A rule that is made has an effect: nobody takes for locked what it leaves open.
#include "commands/security/acl_rules.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace kontiki::commands {
namespace {

using ::testing::HasSubstr;

AclOptions bob(std::vector<std::string> operations) {
  AclOptions options;
  options.user = "bob";
  options.operations = std::move(operations);
  return options;
}

std::string error_of(const AclOptions& options) {
  const auto rules = acl_rules(options, kAclDeny);
  return rules ? "none" : rules.error().message;
}

TEST(AclRules, AreMadeForEachOperationAndResource) {
  AclOptions options = bob({"read", "describe"});
  options.topics = {"orders-*", "*"};
  options.groups = {"a*b"};
  options.host = "0:0::1";
  const auto rules = acl_rules(options, kAclDeny);
  ASSERT_TRUE(rules.has_value()) << rules.error().message;
  ASSERT_EQ(rules->size(), 6u);
  EXPECT_EQ(rules->front().principal, "User:bob");
  EXPECT_EQ(rules->front().resource_name, "orders-");
  EXPECT_EQ(rules->front().resource_pattern_type, kAclPrefixed);
  EXPECT_EQ(rules->front().host, "::1") << "as brokers spell it";
  EXPECT_EQ((*rules)[4].resource_name, "a*b") << "a group may have such a name";
}

TEST(AclRules, WithoutEffectAreRefused) {
  AclOptions options = bob({"read"});
  EXPECT_THAT(error_of(options), HasSubstr("needs a resource"));
  options.topics = {"*-orders"};
  EXPECT_THAT(error_of(options), HasSubstr("no topic can have the name '*-orders'"));
  options.topics = {"orders"};
  EXPECT_EQ(error_of(options), "none");
  for (const char* host : {"web1.example", "10.0.0.1/8", "10.0.0", ""}) {
    options.host = host;
    EXPECT_THAT(error_of(options), HasSubstr("must be one IP address")) << host;
  }
  AclOptions group = bob({"write"});
  group.groups = {"readers"};
  EXPECT_THAT(error_of(group), HasSubstr("may write a group"));
  group.topics = {"orders"};
  EXPECT_EQ(error_of(group), "none") << "it has one for the topic";
}

TEST(AclRules, AreTakenAwayFromWhomTheyWereMeantFor) {
  const auto filters = acl_filters(bob({}));
  ASSERT_EQ(filters.size(), 2u);
  EXPECT_EQ(filters[0].principal_filter, "User:bob");
  EXPECT_EQ(filters[1].principal_filter, "User:User:bob");
}

}  // namespace
}  // namespace kontiki::commands
