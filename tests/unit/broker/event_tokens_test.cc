// A topic that is no queue stores one event for each routed token.

#include "kafka/job_headers.h"
#include "queue_fixture.h"

#include <gmock/gmock.h>

namespace kontiki::broker {
namespace {

class EventTokensTest : public QueuesTest {
 protected:
  auto publish(const std::string& token, char routing, std::string_view header = kafka::kRoutedTokenHeader) {
    const std::vector<NewRecord> events{record(token, header, std::string{routing, 0, 0, 0} + token)};
    return try_send(batch_from(events));
  }
};

TEST_F(EventTokensTest, ARepeatGetsItsFirstAnswerAfterARestart) {
  EXPECT_EQ(publish("a", 1).base_offset, 0);
  EXPECT_EQ(publish("b", 1).base_offset, 1);
  restart_all();
  EXPECT_EQ(publish("a", 1).base_offset, 0);
  EXPECT_THAT(moved("t"), testing::ElementsAre("a", "b")) << "no event keeps its token";
  EXPECT_EQ(publish("c", 0).error_code, kafka::ErrorCode::kInvalidPartitions) << "its route is old";
  run(190);
  EXPECT_TRUE(host().partition().uniqueness().is_empty()) << "an idle topic forgets its tokens";
}

TEST_F(EventTokensTest, TheHeaderOfKafkaProducersIsAnOrdinaryOne) {
  for (const int offset : {0, 1}) EXPECT_EQ(publish("a", 1, kafka::kAddTokenHeader).base_offset, offset);
}

}  // namespace
}  // namespace kontiki::broker
