// A single broker loses the file of a segment. One recovery brings the partition back with all other messages.
#include "unit/recovery/disaster.h"

#include <cstddef>
#include <cstdint>
#include <string>
#include <tuple>
#include <vector>

namespace kontiki::recovery {
namespace {

// The place of the segment, whether its index stays, and whether the broker runs before the recovery.
class MissingSegment : public testing::TestWithParam<std::tuple<std::size_t, bool, bool>>,
                       protected Disaster {
 protected:
  static constexpr std::int64_t kMessages = 700;

  MissingSegment() : Disaster({.nodes = 1, .shards = 1, .seed = 2, .small_wal = true}) {
    world.create_topic("t", 1, 1, {{"segment.bytes", "1048576"}});
    world.sim().run_for(2 * kSecond);
    for (std::int64_t i = 0; i < kMessages; ++i) produce("t", 0, std::string(4000, 'x'));
  }
  std::vector<std::string> segment_stems() {
    const std::string folder = "/groups/" + std::to_string(world.group("t", 0).value) + "/";
    std::vector<std::string> stems;
    for (const std::string& path : world.node(0).disk().files())
      if (path.contains(folder) && path.ends_with(".seg")) stems.push_back(path.substr(0, path.rfind('.')));
    return stems;
  }
};

TEST_P(MissingSegment, OneRecoveryIsEnough) {
  const auto [place, keeps_index, runs_before] = GetParam();
  const std::vector<std::string> stems = segment_stems();
  ASSERT_EQ(stems.size(), 3U);
  ASSERT_TRUE(world.stop(0));
  sim::SimDisk& disk = world.node(0).disk();
  ASSERT_TRUE(disk.remove(stems[place] + ".seg"));
  ASSERT_TRUE(keeps_index || disk.remove(stems[place] + ".idx"));
  if (runs_before) {
    world.start(0);
    world.sim().run_for(3 * kSecond);
    ASSERT_TRUE(world.stop(0));
  }

  const std::vector<Lost> lost = recover({0}, false).forced.begin()->second.copy.value_or(Copy{}).lost;
  ASSERT_EQ(lost.size(), 1U);
  const std::int64_t lost_messages = lost[0].to - lost[0].from;
  EXPECT_LT(lost_messages, 260);
  EXPECT_EQ(produce("t", 0, "next"), kMessages);
  EXPECT_EQ(std::ssize(read("t", 0)), kMessages + 1 - lost_messages);
  world.sim().run_for(5 * kSecond);
  EXPECT_TRUE(world.broker(0).shard(0).findings().all().empty());
}

INSTANTIATE_TEST_SUITE_P(AnyPlace, MissingSegment,
                         testing::Combine(testing::Values(0U, 1U, 2U), testing::Bool(), testing::Bool()));

}  // namespace
}  // namespace kontiki::recovery
