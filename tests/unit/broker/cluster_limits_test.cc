// A refusal at a limit of the cluster names that limit.
#include "kafka/messages/incremental_alter_configs.h"
#include "support/kafka_printer.h"
#include "world.h"

#include <gmock/gmock.h>

#include <string>

namespace kontiki::broker {
namespace {

TEST(ClusterLimits, OneSubscriptionTooManyIsRefusedAsSuch) {
  World world({});
  ASSERT_TRUE(world.wait_ready());
  const std::string setting = "share.delivery.count.limit";
  constexpr std::size_t kAtOnce = 1000;
  for (std::size_t asked = 0, stored = 0; asked < limits::kGroupsWithConfigsMax;) {
    for (std::size_t i = 0; i < kAtOnce; ++i)
      world.broker(0).shard(0).submit(
          metadata::SetGroupConfigs{std::to_string(asked++), {{setting, "3"}}, {}}, 20 * kSecond,
          [&stored](const SubmitResult&) { ++stored; });
    ASSERT_TRUE(world.wait([&] { return stored == asked; }));
  }
  constexpr std::int8_t kGroup = 32;
  kafka::IncrementalAlterConfigsRequest request;
  request.resources.push_back({kGroup, "one-more", {{setting, 0, "3"}}});
  const auto answer = world.client(0).call(request, 1).responses.at(0);
  EXPECT_EQ(answer.error_code, kafka::ErrorCode::kPolicyViolation);
  EXPECT_THAT(answer.error_message.value_or(""), testing::HasSubstr("at most 10000 subscriptions"));
}

}  // namespace
}  // namespace kontiki::broker
