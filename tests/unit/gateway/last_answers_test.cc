// A gateway that stops answers the requests that hand out messages, also over a slow link.
#include "unit/gateway/slow_answers.h"

namespace kontiki::gateway {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;

class LastAnswersTest : public SlowAnswersTest {
 protected:
  // The connections close afterwards, as at the end of the process.
  bool stops_within(int seconds) {
    gateway_->stop(*server_, [this] { server_.reset(); });
    return world_.run_until([this] { return server_ == nullptr; }, seconds * sim::kSecond);
  }
};

TEST_F(LastAnswersTest, ALargeTakeArrivesWhole) {
  const auto take = begin_slowly(kTake, 50, 10);
  EXPECT_TRUE(stops_within(15));
  EXPECT_EQ(count(finish(*take), "receipt"), 50u);
  EXPECT_TRUE(records::parse_json(take->body()).has_value());
}

TEST_F(LastAnswersTest, ASmallTakeArrivesWhole) {
  const auto take = begin_slowly(kTake, 12, 10);
  EXPECT_TRUE(stops_within(15));
  EXPECT_EQ(count(finish(*take), "receipt"), 12u);
  EXPECT_TRUE(records::parse_json(take->body()).has_value());
}

TEST_F(LastAnswersTest, APollArrivesWhole) {
  subscribe();
  const auto poll = begin_slowly(kPoll, 20, 8);
  EXPECT_TRUE(stops_within(15));
  EXPECT_EQ(count(finish(*poll), "offset"), 20u);
  EXPECT_TRUE(records::parse_json(poll->body()).has_value());
}

TEST_F(LastAnswersTest, NoCommitCoversAPollThatTheStopCuts) {
  subscribe();
  const auto poll = begin_slowly(kPoll, 20, 200);
  world_.run_for(15 * sim::kSecond);
  gateway_->stop(*server_, [] {});
  world_.run_for(21 * sim::kSecond);
  EXPECT_EQ(get("/api/group?name=g").at("lag_messages"), 20);
}

TEST_F(LastAnswersTest, TheLastCommitCoversAPollThatHasArrived) {
  subscribe();
  finish(*begin_slowly(kPoll, 20, 1));
  gateway_->stop(*server_, [] {});
  world_.run_for(sim::kSecond);
  EXPECT_EQ(get("/api/group?name=g").at("lag_messages"), 0);
}

TEST_F(LastAnswersTest, AClientThatHardlyReadsDelaysTheStopByTwentySeconds) {
  const auto take = begin_slowly(kTake, 50, 200);
  EXPECT_TRUE(stops_within(21));
  EXPECT_FALSE(take->is_done);
}

TEST_F(LastAnswersTest, AWaitingTakeGetsTheResultOfItsVerdict) {
  const auto next = begin("POST /queues/t/w/next?wait=30s&accept=" + take_new_job());
  world_.run_for(sim::kSecond);
  EXPECT_TRUE(stops_within(1));
  EXPECT_THAT(finish(*next),
              AllOf(HasSubstr("503 Service"), HasSubstr("is stopping"), HasSubstr(R"("done":1)")));
}

TEST_F(LastAnswersTest, ATakeThatWaitsAtItsLeaderIsRefused) {
  ask("POST /api/queues", R"({"name":"q"})");
  ask("POST /queues/q/q/take");
  const auto take = begin("POST /queues/q/q/take?wait=30s");
  world_.run_for(sim::kSecond / 50);
  EXPECT_TRUE(stops_within(1));
  EXPECT_THAT(finish(*take), HasSubstr("is stopping"));
}

TEST_F(LastAnswersTest, AWaitingPollAndAStreamDoNotDelayTheStop) {
  subscribe();
  const auto poll = begin(kPoll);
  const auto stream = begin("GET /topics/t/messages?follow=true");
  world_.run_for(5 * sim::kSecond);
  ASSERT_FALSE(stream->is_done) << stream->answer;
  EXPECT_TRUE(stops_within(1));
  EXPECT_THAT(finish(*poll), AllOf(HasSubstr("200 OK"), HasSubstr("[]")));
  EXPECT_THAT(finish(*stream), HasSubstr("is stopping"));
}

}  // namespace
}  // namespace kontiki::gateway
