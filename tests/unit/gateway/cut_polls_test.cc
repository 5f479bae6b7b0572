// The connection of a v2 consumer breaks while it sends the answer to a poll. The group skips none of these messages.
#include "unit/gateway/slow_answers.h"

#include <cstddef>

namespace kontiki::gateway {
namespace {

class CutPollsTest : public SlowAnswersTest {
 protected:
  static constexpr int kInOnePiece = 2;  // messages of an answer
  static constexpr int kStreamed = 25;

  void SetUp() override {
    start();
    subscribe();
  }
  void cut_poll(int messages) {
    const auto poll = begin_slowly(kPoll, messages, 8 * messages);
    world_.network().break_connections("n0", "localhost");
    world_.run_for(sim::kSecond);
    world_.network().set_link("n0", "localhost", {});
  }
  std::size_t polled() { return count(ask(kPoll), "offset"); }
  json::value lag_after_commits() {
    world_.run_for(15 * sim::kSecond);
    return get("/api/group?name=g").at("lag_messages");
  }
};

TEST_F(CutPollsTest, TheNextPollRepeatsTheMessagesOnce) {
  for (const int messages : {kInOnePiece, kStreamed}) {
    cut_poll(messages);
    EXPECT_EQ(lag_after_commits(), messages);
    EXPECT_EQ(polled(), static_cast<std::size_t>(messages));
    EXPECT_EQ(polled(), 0u);
    EXPECT_EQ(lag_after_commits(), 0);
  }
}

TEST_F(CutPollsTest, NeitherACommitNorTheConsumersEndCoversThem) {
  cut_poll(kStreamed);
  EXPECT_THAT(ask("POST /consumers/g/instances/c/offsets"), testing::HasSubstr("HTTP/1.1 20"));
  EXPECT_THAT(ask("DELETE /consumers/g/instances/c"), testing::HasSubstr("HTTP/1.1 20"));
  EXPECT_EQ(lag_after_commits(), kStreamed);
}

TEST_F(CutPollsTest, TheCommitOfARevokedPartitionDoesNotCoverThem) {
  cut_poll(kStreamed);
  ask("POST /consumers/g/instances/c/subscription", R"({"topics":["other"]})");
  EXPECT_EQ(lag_after_commits(), kStreamed);
}

TEST_F(CutPollsTest, ASeekIsObeyed) {
  cut_poll(kStreamed);
  ask("POST /consumers/g/instances/c/positions", R"({"offsets":[{"topic":"t","partition":0,"offset":20}]})");
  EXPECT_EQ(polled(), 5u);
}

TEST_F(CutPollsTest, ASecondPollDoesNotHideTheCutOfTheFirst) {
  const auto first = begin_slowly(kPoll, kStreamed, 200);
  EXPECT_EQ(polled(), 0u);
  first->connection->abort();
  world_.run_for(sim::kSecond);
  world_.network().set_link("n0", "localhost", {});
  EXPECT_EQ(polled(), std::size_t{kStreamed});
}

}  // namespace
}  // namespace kontiki::gateway
