// The access keys of users.
#include "builder.h"
#include "metadata/replay_levels.h"

#include <gtest/gtest.h>

namespace kontiki::metadata {
namespace {

class AccessKeysTest : public testing::Test, public Built {
 protected:
  AccessKeysTest() {
    EXPECT_EQ(add_key("early", "alice"), Error::kInvalidRequest);
    apply(RaiseLevel{kLevelOfQueues});
  }
  Error add_key(const std::string& id, const std::string& user) {
    return error_of(SetAccessKey{id, AccessKey{user, "secret", 5}});
  }
  void set_password(const std::string& user) {
    ASSERT_EQ(error_of(SetUserCredentials{user, {{ScramMechanism::kSha256, {}}}, {}}), Error::kNone);
  }
};

TEST_F(AccessKeysTest, AKeyIsAddedOnceAndOutlastsASnapshot) {
  EXPECT_EQ(add_key("k", "alice"), Error::kNone);
  EXPECT_EQ(add_key("k", "alice"), Error::kNone);
  EXPECT_EQ(add_key("k", "bob"), Error::kInvalidRequest);
  EXPECT_EQ(add_key("", "bob"), Error::kInvalidCredential);
  EXPECT_EQ(cluster.access_keys(), (AccessKeys{{"k", {"alice", "secret", 5}}}));
  EXPECT_EQ(static_cast<int>(cluster.snapshot().data()[4]), 8);
  Cluster restored;
  ASSERT_TRUE(restored.restore(cluster.snapshot().bytes()));
  EXPECT_TRUE(restored == cluster);

  EXPECT_EQ(error_of(SetAccessKey{"k"}), Error::kNone);
  EXPECT_EQ(error_of(SetAccessKey{"k"}), Error::kUnknownUser);
  EXPECT_TRUE(cluster.access_keys().empty());
}

TEST_F(AccessKeysTest, KeysOutlastAPasswordButNotTheirUser) {
  set_password("alice");
  add_key("a", "alice");
  add_key("b", "bob");  // a user of a --users file
  set_password("alice");
  EXPECT_EQ(cluster.access_keys().size(), 2U);
  apply(SetUserCredentials{"alice", {}, {ScramMechanism::kSha256}});
  EXPECT_EQ(cluster.access_keys(), (AccessKeys{{"b", {"bob", "secret", 5}}}));
  set_password("bob");
  EXPECT_TRUE(cluster.access_keys().empty()) << "another user has that name now";
}

}  // namespace
}  // namespace kontiki::metadata
