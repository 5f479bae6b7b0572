#include "broker/connections/connection_quota.h"

#include "broker/shard/remote_host.h"

#include <gtest/gtest.h>

namespace kontiki::broker {
namespace {

TEST(DoorTest, LetsInAsManyAsThereAreAllowed) {
  ConnectionQuota quota(3, 2);
  EXPECT_TRUE(quota.enter("a"));
  EXPECT_TRUE(quota.enter("a"));
  EXPECT_FALSE(quota.enter("a")) << "of one address";
  EXPECT_TRUE(quota.enter("b"));
  EXPECT_FALSE(quota.enter("c")) << "in total";
  quota.leave("a");
  EXPECT_EQ(quota.size(), 2u);
  EXPECT_TRUE(quota.enter("a"));
}

TEST(DoorTest, KnowsTheHostOfAnAddress) {
  EXPECT_EQ(host_of("10.0.0.1:9092"), "10.0.0.1");
  EXPECT_EQ(host_of("::1:9092"), "::1");
  EXPECT_EQ(host_of("unknown"), "unknown");
}

}  // namespace
}  // namespace kontiki::broker
