// A segment is cut in the hole behind its last kept entry. No message is lost, and one recovery mends the file.
#include "recovery/held_files.h"
#include "unit/recovery/disaster.h"
#include "unit/storage/held.h"

#include <cstdint>
#include <string>
#include <tuple>
#include <vector>

namespace kontiki::recovery {
namespace {

// Whether it is the newest segment, whether its index stays, and whether the broker runs before the recovery.
class CutSegment : public testing::TestWithParam<std::tuple<bool, bool, bool>>, protected Disaster {
 protected:
  static constexpr std::int64_t kMessages = 30;

  CutSegment() : Disaster({.nodes = 1, .shards = 1, .seed = 2, .small_wal = true}) {
    world.create_topic("t", 1, 1, {{"segment.bytes", "1048576"}});
    world.sim().run_for(2 * kSecond);
    for (std::int64_t i = 0; i < kMessages; ++i) produce("t", 0, std::string(70'000, 'x'));
  }
  std::vector<std::string> segments() {
    const std::string folder = "/groups/" + std::to_string(world.group("t", 0).value) + "/";
    std::vector<std::string> paths;
    for (const std::string& path : world.node(0).disk().files())
      if (path.contains(folder) && path.ends_with(".seg")) paths.push_back(path);
    return paths;
  }
};

TEST_P(CutSegment, OneRecoveryIsEnough) {
  const auto [is_newest, keeps_index, runs_before] = GetParam();
  const std::vector<std::string> paths = segments();
  ASSERT_GT(paths.size(), 1U);
  ASSERT_TRUE(world.stop(0));
  sim::SimDisk& disk = world.node(0).disk();
  const std::string& path = is_newest ? paths.back() : paths.front();
  const Slice bytes = disk.contents(path).value_or(Slice());
  ASSERT_TRUE(bytes.text().ends_with(std::string(1000, '\0')));
  ASSERT_TRUE(disk.open(path, env::OpenMode::kWrite).value()->truncate(bytes.size() - 500));
  ASSERT_TRUE(keeps_index || disk.remove(path.substr(0, path.rfind('.')) + ".idx"));
  if (runs_before) {
    world.start(0);
    world.sim().run_for(3 * kSecond);
    ASSERT_TRUE(world.stop(0));
  }

  const Plan plan = recover({0}, false);
  const bool broker_mends_it = !is_newest && keeps_index;
  EXPECT_EQ(plan.is_empty(), broker_mends_it);
  for (const auto& [log_id, forced] : plan.forced)
    EXPECT_THAT(forced.copy.value_or(Copy{}).lost, testing::IsEmpty());
  EXPECT_EQ(produce("t", 0, "next"), kMessages);
  EXPECT_EQ(std::ssize(read("t", 0)), kMessages + 1);
  world.sim().run_for(5 * kSecond);
  EXPECT_TRUE(world.broker(0).shard(0).findings().all().empty());
}

INSTANTIATE_TEST_SUITE_P(AnyPlace, CutSegment,
                         testing::Combine(testing::Bool(), testing::Bool(), testing::Bool()));

class CutHeldSegment : public storage::HeldTest {};

TEST_F(CutHeldSegment, ItIsWrittenAnew) {
  job_bytes = [](std::uint64_t) { return 3000; };
  fill(60);
  store().hold(storage::kLog, Index(30));
  world.flush();
  world.stop();
  const std::string dir = storage::World::kDir;
  const Shard shard{dir, storage::survey_store(world.disk(), dir, 1).value()};
  const LogSource source = LogSource::open(world.disk(), shard, storage::kLog, true).value();
  const std::string path = files(".seg").at(0);
  const Slice bytes = world.disk().contents(path).value_or(Slice());
  ASSERT_TRUE(bytes.text().ends_with(std::string(1000, '\0')));
  ASSERT_TRUE(world.disk().open(path, env::OpenMode::kWrite).value()->truncate(bytes.size() - 500));

  storage::FileSwap swap(world.disk(), dir + "/staging", dir + "/aside");
  const storage::HeldFile mended = mend_held(source, source.folder, swap).value().at(0);
  EXPECT_NE(mended.number, 0U);
  EXPECT_EQ(mended.last, source.state.held.at(0).last);
}

}  // namespace
}  // namespace kontiki::recovery
