// Access rules for groups of users and for ranges of addresses, and the resources that no rule is about.
#include "metadata/security/acl_words.h"
#include "metadata/security/acls.h"

#include <gtest/gtest.h>

namespace kontiki::metadata {
namespace {

bool reads_orders(const Acls& acls, const AclClient& client) {
  const bool allowed = acls.allow(client, AclOperation::kRead, AclResource::kTopic, "orders");
  EXPECT_EQ(acls.allow_any(client, AclOperation::kRead, AclResource::kTopic), allowed);
  return allowed;
}

TEST(AclClients, EachGroupCountsAndADenialWins) {
  Acls acls;
  acls.add({.principal = "Group:ops", .name = "orders"});
  acls.add({.principal = "Group:guests", .name = "orders", .allows = false});
  EXPECT_TRUE(reads_orders(acls, {"alice", "", {"dev", "ops"}}));
  EXPECT_FALSE(reads_orders(acls, {"alice", "", {"guests", "ops"}}));
  EXPECT_FALSE(reads_orders(acls, {"ops", ""}));
  EXPECT_FALSE(reads_orders(acls, {"Group:ops", ""}));
}

TEST(AclClients, ARangeHasTheAddressesWithItsPrefix) {
  Acls acls;
  for (const char* host : {"10.1.16.0/20", "fe80::/10"})
    acls.add({.principal = "User:*", .name = "orders", .host = host});
  acls.add({.principal = "User:*", .name = "orders", .host = "10.1.17.1/32", .allows = false});
  for (const char* inside : {"10.1.16.0", "10.1.31.255", "febf::1", "fe80::1%eth0"})
    EXPECT_TRUE(reads_orders(acls, {"alice", inside})) << inside;
  for (const char* outside :
       {"10.1.15.255", "10.1.32.0", "10.1.17.1", "fec0::1", "a01:1000::", "254.128.0.0", "name", ""})
    EXPECT_FALSE(reads_orders(acls, {"alice", outside})) << outside;
}

TEST(AclClients, PeopleWriteRangesAndGroups) {
  EXPECT_EQ(acl_host("2001:DB8:0::/32"), "2001:db8::/32");
  EXPECT_EQ(acl_host("0.0.0.0/0"), "0.0.0.0/0");
  EXPECT_EQ(acl_host("10.0.0.1/32"), "10.0.0.1");
  for (const char* wrong :
       {"10.0.0.1/8", "10.0.0.0/33", "10.0.0.0/", "10.0.0.0/-1", "10.0.0.0/8/8", "10/8", "/8"})
    EXPECT_FALSE(acl_host(wrong)) << wrong;
  for (const char* principal : {"User:bob", "Group:ops", "User:Group:ops"})
    EXPECT_EQ(principal_of(without_user_prefix(principal)), principal);
}

TEST(AclClients, ARuleMentionsItsResourcesUntilItIsRemoved) {
  Acls acls;
  const std::vector<Acl> rules{{.principal = "User:a", .name = "or", .is_prefix = true},
                               {.principal = "User:b", .name = "or", .is_prefix = true},
                               {.principal = "User:a", .name = "orc", .is_prefix = true},
                               {.principal = "User:a", .name = "pay"},
                               {.principal = "User:a", .resource = AclResource::kGroup, .name = "*"}};
  for (const Acl& rule : rules) acls.add(rule);
  acls.remove(rules.front());
  for (const char* name : {"or", "orders", "orca", "pay"})
    EXPECT_TRUE(acls.mention(AclResource::kTopic, name)) << name;
  for (const char* name : {"", "o", "other", "payments"})
    EXPECT_FALSE(acls.mention(AclResource::kTopic, name)) << name;
  EXPECT_TRUE(acls.mention(AclResource::kGroup, "any"));
  for (const Acl& rule : rules) acls.remove(rule);
  EXPECT_EQ(acls, Acls());
}

}  // namespace
}  // namespace kontiki::metadata
