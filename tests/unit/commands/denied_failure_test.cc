// A failure says by the broker's code, and not by its words, whether a permission is missing.

#include "commands/terminal/shared.h"

#include <gtest/gtest.h>

namespace kontiki::commands {
namespace {

TEST(DeniedFailure, FollowsTheErrorCode) {
  using enum kafka::ErrorCode;
  EXPECT_TRUE(refused("read it", kGroupAuthorizationFailed, "Authorization failed.").is_denied);
  EXPECT_TRUE(failure_of(coro::check(kTopicAuthorizationFailed, "read it").error(), "").is_denied);
  EXPECT_FALSE(refused("read it", kInvalidRequest, "this user lacks the permission").is_denied);
}

}  // namespace
}  // namespace kontiki::commands
