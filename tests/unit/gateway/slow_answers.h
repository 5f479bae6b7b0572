// SlowAnswersTest: a gateway whose answers cross a slow link. Owned by a test.
#pragma once

#include "unit/gateway/gateway_fixture.h"

#include <cstdint>
#include <memory>
#include <string>

namespace kontiki::gateway {

class SlowAnswersTest : public GatewayTest {
 protected:
  static constexpr const char* kTake = "POST /queues/t/w/take?max=100&wait=5s";
  static constexpr const char* kPoll = "GET /consumers/g/instances/c/records?timeout=20000";
  static constexpr std::int64_t kJobBytes = 10'000;

  void SetUp() override { start(); }

  void subscribe() {
    ask("POST /consumers/g", R"({"name":"c","auto.offset.reset":"earliest"})");
    ask("POST /consumers/g/instances/c/subscription", R"({"topics":["t"]})");
  }
  // The link needs about `seconds` for the jobs.
  std::unique_ptr<Asked> begin_slowly(const std::string& line, int jobs, int seconds) {
    for (int i = 0; i < jobs; ++i)
      ask("POST /topics/t",
          fmt::format(R"({{"records":[{{"value":"{}","partition":0}}]}})", std::string(kJobBytes, 'a')));
    world_.network().set_link(
        "n0", "localhost",
        {.fragment_bytes_max = 1000, .bytes_per_second = jobs * kJobBytes / seconds, .window_bytes = 2000});
    auto asked = begin(line);
    EXPECT_TRUE(world_.run_until([&] { return !asked->answer.empty(); }, 10 * sim::kSecond));
    return asked;
  }
};

}  // namespace kontiki::gateway
