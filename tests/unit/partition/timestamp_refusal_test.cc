// The refusal of a timestamp names the bound that it passes, and the setting of that bound.
#include "replica.h"

#include <gtest/gtest.h>

namespace kontiki::partition {
namespace {

TEST(TimestampRefusal, NamesOneBoundAndItsSetting) {
  Replica replica;
  replica.elect(Term(1));
  PartitionConfig config;
  config.message_timestamp_after_max_ms = 10;
  config.message_timestamp_before_max_ms = 100;
  replica.partition.set_config(config);
  EXPECT_EQ(
      replica.partition.admit(bytes_of({.timestamp = 1011}), 1000).message,
      "timestamp 1011 is too far in the future: the topic's message.timestamp.after.max.ms allows 1010 now");
  EXPECT_EQ(
      replica.partition.admit(bytes_of({.timestamp = 899}), 1000).message,
      "timestamp 899 is too far in the past: the topic's message.timestamp.before.max.ms allows 900 now");
}

}  // namespace
}  // namespace kontiki::partition
