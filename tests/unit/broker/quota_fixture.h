// A broker with two shards, the topic "t", and the steps that the tests of quotas share. Each TestClient has the id "test".
#pragma once

#include "kafka/messages/alter_client_quotas.h"
#include "share_fixture.h"

#include <gtest/gtest.h>

#include <string>

namespace kontiki::broker {

class QuotaFixture : public ShareGroupsTest {
 protected:
  static constexpr std::size_t kRate = 100'000;  // bytes a second
  using Entity = std::vector<kafka::AlterClientQuotasRequest::Entity>;

  QuotaFixture() : ShareGroupsTest({.shards = 2}) {
    EXPECT_TRUE(
        world.wait([&] { return world.broker(0).shard(1).cluster().level() == metadata::kLevelMax; }));
  }

  // 0 removes the quota.
  void limit(metadata::QuotaKind kind, double value, const Entity& entity = {{"client-id", "test"}}) {
    kafka::AlterClientQuotasRequest request;
    request.entries.push_back({entity, {{std::string(metadata::kQuotaKeys[kind]), value, value == 0}}});
    EXPECT_EQ(world.client(0).call(request, 1).entries.at(0).error_code, kafka::ErrorCode::kNone);
    world.sim().run_for(kSecond / 100);  // until all shards know
  }
  static kafka::ProduceRequest bytes_of(std::size_t bytes, std::int16_t acks = -1) {
    return produce_of("t", 0, batch_of({std::string(bytes, 'x')}), acks);
  }
  // Returns the throttle time.
  static std::int32_t write(TestClient& client, std::size_t bytes) {
    const auto response = client.call(bytes_of(bytes), kProduceVersion);
    EXPECT_EQ(only(response).error_code, kafka::ErrorCode::kNone);
    return response.throttle_time_ms;
  }
  void fill(int batches, std::size_t bytes) {
    TestClient writer = world.client(0);
    for (int i = 0; i < batches; ++i) write(writer, bytes);
  }
  template <class Action>
  double seconds_of(Action action) {
    const std::int64_t since_us = world.broker(0).clock().monotonic_us();
    action();
    return static_cast<double>(world.broker(0).clock().monotonic_us() - since_us) / kSecond;
  }
};

}  // namespace kontiki::broker
