#include "metadata/security/acls.h"

#include <gtest/gtest.h>

namespace kontiki::metadata {
namespace {

using enum AclOperation;
using enum AclResource;

struct AclsTest : ::testing::Test {
  void add(Acl acl) { EXPECT_TRUE(acls.add(acl)); }
  bool may(AclOperation operation, std::string_view topic, std::string_view host = "1.2.3.4") const {
    return acls.allow({"alice", host}, operation, kTopic, topic);
  }
  Acls acls;
};

TEST_F(AclsTest, NothingIsAllowedThatNoRuleAllows) {
  EXPECT_FALSE(may(kRead, "orders"));
  add({.principal = "User:alice", .name = "orders", .operation = kRead});
  EXPECT_TRUE(may(kRead, "orders"));
  EXPECT_FALSE(may(kWrite, "orders"));
  EXPECT_FALSE(may(kRead, "orders2"));
  EXPECT_FALSE(acls.allow({"bob", "1.2.3.4"}, kRead, kTopic, "orders"));
  EXPECT_FALSE(acls.allow({"alice", "1.2.3.4"}, kRead, kGroup, "orders"));
}

TEST_F(AclsTest, NamesMayBePrefixesOrAll) {
  add({.principal = "User:alice", .name = "or", .is_prefix = true, .operation = kRead});
  EXPECT_TRUE(may(kRead, "orders"));
  EXPECT_FALSE(may(kRead, "o"));
  add({.principal = "User:*", .name = "*", .operation = kWrite});
  EXPECT_TRUE(may(kWrite, "whatever"));
  EXPECT_TRUE(acls.allow({"bob", ""}, kWrite, kTopic, "whatever"));
}

TEST_F(AclsTest, ADenialWinsOverWhateverAllows) {
  add({.principal = "User:alice", .name = "*", .operation = kAll});
  add({.principal = "User:*", .name = "secret", .operation = kRead, .allows = false});
  EXPECT_TRUE(may(kRead, "orders"));
  EXPECT_FALSE(may(kRead, "secret"));
  EXPECT_TRUE(may(kDescribe, "secret")) << "only what it says is denied";
}

TEST_F(AclsTest, SomeOperationsBringOthers) {
  for (const AclOperation operation : {kRead, kWrite, kDelete, kAlter}) {
    add({.principal = "User:alice", .name = "t", .operation = operation});
    EXPECT_TRUE(may(kDescribe, "t"));
    EXPECT_TRUE(acls.remove({.principal = "User:alice", .name = "t", .operation = operation}));
    EXPECT_FALSE(may(kDescribe, "t"));
  }
  add({.principal = "User:alice", .name = "t", .operation = kAlterConfigs});
  EXPECT_TRUE(may(kDescribeConfigs, "t"));
  EXPECT_FALSE(may(kDescribe, "t"));
}

TEST_F(AclsTest, ARuleMayBeAboutOneHost) {
  add({.principal = "User:alice", .name = "t", .host = "1.2.3.4", .operation = kRead});
  EXPECT_TRUE(may(kRead, "t"));
  EXPECT_FALSE(may(kRead, "t", "1.2.3.5"));
}

TEST_F(AclsTest, AnyResourceOfAKind) {
  const auto may_any = [&] { return acls.allow_any({"alice", ""}, kWrite, kTopic); };
  EXPECT_FALSE(may_any());
  add({.principal = "User:alice", .name = "t", .operation = kWrite});
  EXPECT_TRUE(may_any());
  add({.principal = "User:alice", .name = "*", .operation = kWrite, .allows = false});
  EXPECT_FALSE(may_any());
  EXPECT_TRUE(acls.remove({.principal = "User:alice", .name = "*", .operation = kWrite, .allows = false}));
  add({.principal = "User:alice", .name = "t", .operation = kWrite, .allows = false});
  EXPECT_FALSE(may_any());
  add({.principal = "User:alice", .name = "t", .is_prefix = true, .operation = kWrite});
  EXPECT_TRUE(may_any()) << "there is t2";
}

TEST_F(AclsTest, AreCounted) {
  const Acl acl{.principal = "User:alice", .name = "t"};
  add(acl);
  EXPECT_FALSE(acls.add(acl));
  EXPECT_EQ(acls.size(), 1u);
  EXPECT_TRUE(acls.has(acl));
  EXPECT_TRUE(acls.remove(acl));
  EXPECT_FALSE(acls.remove(acl));
  EXPECT_EQ(acls.size(), 0u);
  EXPECT_EQ(acls, Acls());
}

}  // namespace
}  // namespace kontiki::metadata
