// All our producers spread records without a key, and pause after a failure, in the same way.
#include "kafka_client/produce/producer.h"

#include <gtest/gtest.h>

#include <map>

namespace kontiki::kafka_client {
namespace {

using TurnsByPartition = std::map<std::int32_t, int>;

TurnsByPartition twelve_turns(std::initializer_list<std::int32_t> leaders) {
  kafka::MetadataResponse::Topic topic;
  for (const std::int32_t leader : leaders) {
    auto& partition = topic.partitions.emplace_back();
    partition.partition_index = static_cast<std::int32_t>(topic.partitions.size()) - 1;
    partition.leader_id = leader;
  }
  TurnsByPartition turns;
  for (std::size_t turn = SIZE_MAX - 12; turn < SIZE_MAX; ++turn) ++turns[partition_in_turn(topic, turn)];
  return turns;
}

TEST(PartitionInTurn, IsEachOneWithALeaderEquallyOften) {
  EXPECT_EQ(twelve_turns({1, 2, 3}), (TurnsByPartition{{0, 4}, {1, 4}, {2, 4}}));
  EXPECT_EQ(twelve_turns({1, -1, 3}), (TurnsByPartition{{0, 6}, {2, 6}}));
  EXPECT_EQ(twelve_turns({-1, -1, 3}), (TurnsByPartition{{2, 12}}));
}

TEST(PartitionInTurn, IsAnyOneIfNoneHasALeader) {
  EXPECT_EQ(twelve_turns({-1, -1}), (TurnsByPartition{{0, 6}, {1, 6}}));
}

TEST(RetryPause, GrowsWithTheTimeOfTheFailuresUpToALimit) {
  EXPECT_EQ(retry_pause_us(kSecondUs, kSecondUs), 5 * kMillisecondUs);
  EXPECT_EQ(retry_pause_us(0, 100 * kMillisecondUs), 50 * kMillisecondUs);
  EXPECT_GE(retry_pause_us(0, kMinuteUs), 150 * kMillisecondUs);
  EXPECT_LE(retry_pause_us(0, kMinuteUs), 200 * kMillisecondUs);
}

}  // namespace
}  // namespace kontiki::kafka_client
