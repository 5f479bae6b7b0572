// No job of an ordinary topic vanishes in silence.

#include "queue_fixture.h"

#include <gmock/gmock.h>

namespace kontiki::broker {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

class LostRecordsTest : public QueuesTest {
 protected:
  // Of the brokers that run.
  std::vector<std::string> lost() {
    ShareMetrics all;
    for (std::size_t i = 0; i < world.size(); ++i)
      for (std::size_t shard = 0; world.runs(i) && shard < 2; ++shard)
        all.add(world.broker(i).shard(shard).metrics().share);
    std::vector<std::string> lines;
    for (const auto& [series, count] : all.lost.counts)
      lines.push_back(fmt::format("{} {} {} {}", series.group, series.topic, series.cause, count.records));
    return lines;
  }
};

TEST_F(LostRecordsTest, RecordsThatAreDroppedWithoutLettersAreCounted) {
  set("share.delivery.count.limit", "2");
  set_topic("record.ttl.enable", "true");
  send({record("accepted"), record("rejected"), record("failing"), record("old", "ttl", "1")});
  run(1);
  ShareClient a = member("a");
  EXPECT_EQ(a.get(a.fetch()), delivered(0, 2));
  EXPECT_EQ(a.acknowledge(1, 0, 0), kafka::ErrorCode::kNone);
  EXPECT_EQ(a.acknowledge(3, 1, 1), kafka::ErrorCode::kNone);
  EXPECT_EQ(a.get(a.fetch_and(2, 2, 2)), delivered(2, 2, 2));
  run(6);
  EXPECT_THAT(lost(), ElementsAre("g t delivery_limit 1", "g t expired 1", "g t rejected 1"));
}

TEST_F(LostRecordsTest, ADeadLetterIsNoLoss) {
  use_dead_letters();
  produce(1);
  ShareClient a = member("a");
  EXPECT_EQ(a.get(a.fetch()), delivered(0, 0));
  EXPECT_EQ(a.acknowledge(3, 0, 0), kafka::ErrorCode::kNone);
  run(1);
  EXPECT_THAT(lost(), IsEmpty());
}

TEST_F(LostRecordsTest, DeletedRecordsAreCountedOnceIfTheyWereUnfinished) {
  produce(10);
  ShareClient a = member("a");
  EXPECT_EQ(a.get(a.fetch(4)), delivered(0, 3));
  EXPECT_EQ(a.acknowledge(1, 1, 2), kafka::ErrorCode::kNone);
  host().delete_records(Offset(8), world.sim().now_us() + kSecond, [](kafka::ErrorCode, Offset) {});
  run(1);
  EXPECT_THAT(lost(), ElementsAre("g t deleted 6"));
  world.crash(leader());
  run(3);
  EXPECT_THAT(lost(), IsEmpty()) << "the next leader does not count them again";
}

TEST_F(LostRecordsTest, DeliveredRecordsInTheGapOfARecoveryCountAsMissing) {
  produce(10);
  ShareClient a = member("a");
  EXPECT_EQ(a.get(a.fetch(4)), delivered(0, 3));
  partition::NoteGaps noted;
  noted.gaps.add({Offset(2), Offset(6)});
  ASSERT_TRUE(host().propose(noted, world.sim().now_us() + kSecond, [](kafka::ErrorCode) {}));
  run(1);
  host().delete_records(Offset(8), world.sim().now_us() + kSecond, [](kafka::ErrorCode, Offset) {});
  run(1);
  EXPECT_THAT(lost(), ElementsAre("g t deleted 4", "g t missing 2"));
}

TEST_F(LostRecordsTest, RecordsThatRetentionTakesAreCounted) {
  set_topic("retention.ms", "1000");
  produce(5);
  ShareClient a = member("a");
  EXPECT_EQ(a.get(a.fetch(2)), delivered(0, 1));
  EXPECT_EQ(a.acknowledge(1, 0, 1), kafka::ErrorCode::kNone);
  run(700);
  EXPECT_THAT(lost(), ElementsAre("g t retention 3"));
}

}  // namespace
}  // namespace kontiki::broker
