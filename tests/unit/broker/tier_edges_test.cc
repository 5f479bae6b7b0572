// The edges of a tiered topic: its limits, the wait of a lookup, and holes between its objects.
#include "broker/log/bucket_reader.h"
#include "model/era.h"
#include "unit/broker/old_logs.h"
#include "unit/broker/tiered_topic.h"

#include <gmock/gmock.h>

namespace kontiki::broker {
namespace {

using testing::HasSubstr;

TEST_F(TieredTopic, ALocalLimitAboveTheWholeOneIsRefused) {
  create({{"retention.ms", "60000"}, {"retention.bytes", "5000"}});
  EXPECT_THAT(alter("t", "local.retention.ms", "60001"), HasSubstr("above retention.ms=60000"));
  EXPECT_THAT(alter("t", "local.retention.bytes", "5001"), HasSubstr("above retention.bytes=5000"));
  EXPECT_EQ(alter("t", "local.retention.ms", "60000"), "");
  EXPECT_EQ(alter("t", "retention.ms", "1000"), "");
  EXPECT_EQ(alter("t", "segment.ms", "600000"), "");
  EXPECT_EQ(alter("t", "retention.ms", std::nullopt), "");
  EXPECT_THAT(alter("t", "local.retention.ms", "604800001"), HasSubstr("above retention.ms=604800000"));
}

TEST_F(TieredTopic, ALookupByTimeWaitsOnlyBrieflyForAHangingBucket) {
  create();
  produce(100);
  ASSERT_TRUE(becomes_remote());
  bucket().set_faults({.hanging = 100});
  const std::int64_t began_ms = now_ms();
  EXPECT_EQ(look_up(times_ms.at(5)).error_code, ErrorCode::kKafkaStorageError);
  EXPECT_LT(now_ms() - began_ms, 4500);
}

// A rebuild from a listing leaves such a hole where an object is lost.
TEST_F(TieredTopic, AReaderStopsAtAHoleBetweenTwoRows) {
  create();
  produce(200);
  ASSERT_TRUE(becomes_remote());
  const partition::Tier& whole = host().partition().tier();
  partition::ReplaceObjects replace{{whole.rows().begin(), whole.rows().end()}, whole.end()};
  const ObjectName lost = replace.rows.at(1).name;
  replace.rows.erase(replace.rows.begin() + 1);
  partition::Tier tier;
  tier.apply(replace, Term(kSkippedTerms), Offset(0), whole.end());
  ASSERT_EQ(tier.rows().size(), replace.rows.size());
  BucketReader reader(host().shard().downloads(), host().id(), tier, tier.end());
  EXPECT_EQ(reader.read(lost.first, 1000).error(), BucketReader::Stop::kFailed);
  EXPECT_EQ(reader.read(lost.end, 1000).error(), BucketReader::Stop::kPending);
}

// Earlier releases let each replica apply the retention by itself. The replica `behind` has missed it, so it starts at 0
// and the others do not.
TEST_F(TieredTopic, ANewLeaderCoversTheExpiredRecordsThatItLacks) {
  world.create_topic("t", 1, 3, {{"retention.ms", "-1"}, {"segment.bytes", "1048576"}});
  produce(1500);
  run(1);
  const std::size_t behind = other_than(leader());
  world.crash(behind);
  const auto set = [&](metadata::Configs configs) {
    const metadata::SetTopicConfigs change{metadata().topic("t")->id, std::move(configs), {}};
    ASSERT_TRUE(world.submit(leader(), change));
  };
  for (const std::size_t i : {leader(), 3 - behind - leader()}) {
    cut_alone(world, i, "t", {.bytes = 100'000});
    ASSERT_GT(world.host(i, "t", 0)->replica()->first_offset(), Offset(150));
  }
  run(5);
  const std::size_t ahead = leader();
  const Offset local_start = host().replica()->first_offset();
  world.start(behind);
  const auto hand_over = [&](std::size_t to) {
    return within(60, [&] {
      if (leader() != to) (void)host().replica()->transfer_leader(World::node_id(to));
      return world.leader("t", 0) == to;
    });
  };
  ASSERT_TRUE(world.wait_ready());
  ASSERT_TRUE(hand_over(behind));
  ASSERT_EQ(host().partition_log().local_start(), Offset(0));
  set({{"remote.storage.enable", "true"}});
  ASSERT_TRUE(world.wait([&] { return !world.host(behind, "t", 0)->partition().tier().rows().empty(); }));
  bucket().set_faults({.refused = 100});
  ASSERT_TRUE(hand_over(ahead));
  const Offset uploaded = host().partition().tier().end();
  ASSERT_LT(uploaded, local_start);
  bucket().set_faults({});
  run(20);
  acknowledged.erase(acknowledged.find(uploaded.value), acknowledged.find(local_start.value));
  EXPECT_TRUE(reads_all());
  EXPECT_THAT(health(), testing::Not(HasSubstr("missing_object")));
}

}  // namespace
}  // namespace kontiki::broker
