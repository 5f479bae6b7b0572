// Nobody has the cluster's metadata whole any more: that costs none of the partitions, whose data a broker
// with empty metadata would take for that of deleted topics.

#include "sim/cluster/process_exit.h"
#include "world.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace kontiki::broker {
namespace {

using testing::HasSubstr;
using testing::IsEmpty;

const std::string kShard = "/data/shard-0";

// With the kind of file that is damaged.
class MetadataDamage : public testing::TestWithParam<std::string> {
 protected:
  // Partitions on both shards, and metadata of which the beginning stands in a snapshot.
  void fill(World& world) {
    std::string topic(200, 't');
    for (int i = 0; i < 100; ++i) world.create_topic(topic + std::to_string(i), i == 0 ? 6 : 1, 1);
    topic += "0";
    for (std::int32_t partition = 0; partition < 6; ++partition) {
      TestClient client = world.client(*world.leader(topic, partition));
      for (int i = 0; i < 10; ++i)
        client.call(produce_of(topic, partition, batch_of({std::string(30'000, 'x')})), 9);
    }
    world.sim().run_for(6 * kSecond);
    for (std::size_t i = 0; i < world.size(); ++i) {
      EXPECT_TRUE(world.stop(i));
      segments.push_back(segments_of(world.node(i).disk()));
      EXPECT_GT(segments.back().size(), 2u);
    }
  }
  static std::vector<std::string> segments_of(const sim::SimDisk& disk) {
    auto paths = disk.files();
    std::erase_if(paths, [](const std::string& path) { return !path.ends_with(".seg"); });
    return paths;
  }
  // The newest such file of the metadata group, or the oldest of its shard's log, whose end could be torn.
  static void damage(sim::SimDisk& disk) {
    const std::string folder = kShard + (is_log() ? "/wal/" : "/groups/0/");
    std::string damaged;
    for (const auto& path : disk.files())
      if (path.starts_with(folder) && path.ends_with(GetParam()) && (damaged.empty() || !is_log()))
        damaged = path;
    ASSERT_NE(damaged, "");
    // No batch lists the logs of a whole file, so the metadata may be among them.
    if (is_log())
      ASSERT_TRUE(disk.remove(damaged));
    else if (GetParam() == ".seg")  // one flipped bit would cost one entry at most
      ASSERT_TRUE(disk.truncate_file(damaged, disk.contents(damaged)->size() / 2));
    else
      ASSERT_TRUE(disk.flip_bit(damaged, disk.contents(damaged)->size() / 2, 3));
  }
  static bool is_log() { return GetParam() == ".wal"; }
  // Where the damaged files are kept from then on.
  static std::string aside() { return is_log() ? kShard + ".damaged" : kShard + "/damaged/0"; }
  void expect_all_kept(World& world) {
    const std::string from = kShard + "/groups/0";
    for (std::size_t i = 0; i < world.size(); ++i) {
      std::vector<std::string> lost;
      for (std::string path : segments[i]) {
        if (!is_log() && path.starts_with(from + "/")) path.replace(0, from.size(), aside());
        if (!world.node(i).disk().exists(path)) lost.push_back(path);
      }
      EXPECT_THAT(lost, IsEmpty()) << "on node " << i;
    }
  }

  const sim::FatalThrows fatal_throws;
  std::vector<std::vector<std::string>> segments;  // by node
};
INSTANTIATE_TEST_SUITE_P(Files, MetadataDamage, testing::Values("snapshot", ".seg", ".wal"));

TEST_P(MetadataDamage, OfTheOnlyBrokerEndsItAndCostsNoPartition) {
  World world({.nodes = 1, .shards = 2, .seed = 3, .small_wal = true});
  fill(world);
  damage(world.node(0).disk());
  for (int start = 0; start < 3; ++start) {
    std::string message;
    try {
      world.start(0);
      world.sim().run_for(10 * kSecond);
    } catch (const sim::ProcessExit& exit) {
      EXPECT_EQ(exit.reason, Reason::kDataDamaged);
      message = exit.message;
    }
    EXPECT_THAT(message, HasSubstr(aside()));
    expect_all_kept(world);
    world.crash(0);
  }
}

TEST_P(MetadataDamage, OfAllBrokersFoundsNoOtherCluster) {
  World world({.nodes = 3, .shards = 2, .seed = 3, .small_wal = true});
  fill(world);
  for (std::size_t i = 0; i < world.size(); ++i) damage(world.node(i).disk());
  for (int start = 0; start < 2; ++start) {
    for (std::size_t i = 0; i < world.size(); ++i) world.start(i);
    world.sim().run_for(10 * kSecond);
    expect_all_kept(world);
    for (std::size_t i = 0; i < world.size(); ++i) {
      EXPECT_FALSE(world.broker(i).ready());
      world.crash(i);
    }
  }
}

}  // namespace
}  // namespace kontiki::broker
