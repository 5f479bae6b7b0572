// Many producers share one quota, and no request of theirs waits until its timeout.
#include "quota_fixture.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <utility>
#include <vector>

namespace kontiki::broker {
namespace {

struct CrowdHabit {
  bool pauses = false;  // as throttle_time_ms says
  std::size_t in_flight = 1;
};

class ThrottleCrowdTest : public QuotaFixture, public testing::WithParamInterface<CrowdHabit> {
 protected:
  static constexpr std::size_t kProducers = 60, kRounds = 2, kBatchBytes = 1000;
  static constexpr std::int64_t kTimeoutUs = 30 * kSecond;

  struct Member {
    std::vector<std::int32_t> waiting = {};
    std::int64_t sent_us = 0;
    std::int64_t resume_us = 0;
    std::size_t rounds = 0;
  };

  // False when the producer has finished.
  bool step(TestClient& client, Member& member) {
    const std::int64_t now_us = world.sim().now_us();
    if (!member.waiting.empty() && client.answers() >= member.waiting.size()) {
      longest_us = std::max(longest_us, now_us - member.sent_us);
      for (const std::int32_t id : std::exchange(member.waiting, {})) {
        const auto response = client.receive<kafka::ProduceRequest>(id, kProduceVersion);
        EXPECT_EQ(only(response).error_code, kafka::ErrorCode::kNone);
        EXPECT_LE(response.throttle_time_ms, 60'000);
        if (GetParam().pauses) member.resume_us = now_us + std::int64_t{response.throttle_time_ms} * 1000;
      }
    }
    if (!member.waiting.empty()) return true;
    if (member.rounds == kRounds) return false;
    if (now_us < member.resume_us) return true;
    kafka::ProduceRequest request = bytes_of(kBatchBytes);
    request.timeout_ms = kTimeoutUs / 1000;
    for (std::size_t i = 0; i < GetParam().in_flight; ++i)
      member.waiting.push_back(client.send(request, kProduceVersion));
    member.sent_us = now_us;
    ++member.rounds;
    return true;
  }

  std::int64_t longest_us = 0;
};

TEST_P(ThrottleCrowdTest, EachRequestIsAnsweredInTime) {
  limit(metadata::kProducerBytes, kBatchBytes);
  std::deque<TestClient> clients;
  std::vector<Member> members(kProducers);
  for (std::size_t i = 0; i < kProducers; ++i) clients.emplace_back(world.sim(), World::name(0), 9092);
  const double seconds = seconds_of([&] {
    for (bool is_busy = true; is_busy; world.sim().run_for(kSecond / 4)) {
      is_busy = false;
      for (std::size_t i = 0; i < kProducers; ++i) is_busy = step(clients[i], members[i]) || is_busy;
    }
  });
  const bool never_waits = GetParam().pauses && GetParam().in_flight == 1;
  EXPECT_LT(longest_us, never_waits ? 3 * kSecond : kTimeoutUs - 5 * kSecond);
  // The first batches pass at one moment, when each of the two shards knows only its own half of the debt.
  EXPECT_GT(seconds, GetParam().pauses ? 29 : 19);
  EXPECT_EQ(only(world.client(0).call(fetch_of("t", 0, 0), kFetchVersion)).high_watermark,
            static_cast<std::int64_t>(kProducers * kRounds * GetParam().in_flight));
}

INSTANTIATE_TEST_SUITE_P(Habits, ThrottleCrowdTest,
                         testing::Values(CrowdHabit{true, 1}, CrowdHabit{true, 5}, CrowdHabit{false, 1}));

}  // namespace
}  // namespace kontiki::broker
