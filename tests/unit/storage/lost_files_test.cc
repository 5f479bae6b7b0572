// A log with held segments loses files or its whole folder. The store opens, and reports the damage of that log.
#include "storage/segments/segment_format.h"
#include "unit/storage/held.h"

#include <gmock/gmock.h>

#include <cstdint>
#include <string>

namespace kontiki::storage {
namespace {

// The parameter is the distance of the needed entries. With 1, the segments are held without a copy.
class LostFilesTest : public HeldTest, public testing::WithParamInterface<std::int64_t> {
 protected:
  static constexpr const char* kFolder = "data/shard-0/groups/7";

  // The log has only held segments afterwards.
  void SetUp() override {
    fill(300);
    need_every(GetParam(), 300);
    store().retain(kLog, {.time_ms = 1}, wall_ms, Index(0));  // it seals the newest segment
    store().hold(kLog, Index(300));
    upkeep(4);
    ASSERT_TRUE(store().has_held(kLog));
  }
  std::string first_segment() { return files(GetParam() == 1 ? ".seg" : ".held").at(0); }
  std::string first_index() { return files(GetParam() == 1 ? ".idx" : ".hidx").at(0); }
  void discard() {
    HardState doubting;
    doubting.doubt = {.token = 99, .open = true};
    store().discard(kLog, doubting);
  }
  void expect_damage_and_refill() {
    const auto opened = world.try_open();
    ASSERT_TRUE(opened) << opened.error().message;
    ASSERT_TRUE(world.found(kLog.value)->damage);
    discard();
    fill(100);
    world.restart_machine();
    EXPECT_FALSE(world.found(kLog.value)->damage);
    EXPECT_EQ(all_entries(store(), kLog).size(), 100u);
  }
};

TEST_P(LostFilesTest, TheFolderIsGone) {
  world.stop();
  ASSERT_TRUE(world.disk().remove_all(kFolder));
  expect_damage_and_refill();
}

TEST_P(LostFilesTest, TheProcessEndsAfterTheFolderIsSetAside) {
  const std::string segment = first_segment();
  discard();
  world.stop();
  expect_damage_and_refill();
  EXPECT_TRUE(world.disk().exists("data/shard-0/damaged/7" + segment.substr(segment.rfind('/'))));
}

TEST_P(LostFilesTest, AFullDiskDoesNotHideTheDamage) {
  world.stop();
  ASSERT_TRUE(world.disk().remove(first_segment()));
  ASSERT_TRUE(world.disk().remove(first_index()));
  for (const std::uint64_t nth : {1u, 2u})
    world.disk().fail_nth(sim::DiskOp::kWrite, nth, env::DiskError::kNoSpace, "idx");
  const auto opened = world.try_open();
  ASSERT_TRUE(opened) << opened.error().message;
  EXPECT_TRUE(world.found(kLog.value)->damage);
}

TEST_P(LostFilesTest, ACutSegmentDoesNotReplaceTheRestOfItsIndex) {
  world.stop();
  const std::string index = first_index();
  const std::size_t index_bytes = world.disk().contents(index)->size() - 1;
  ASSERT_TRUE(world.disk().truncate_file(index, index_bytes));
  ASSERT_TRUE(world.disk().truncate_file(first_segment(), kSegmentHeaderBytes));
  world.open();
  EXPECT_THAT(world.found(kLog.value)->damage.value_or(""), testing::HasSubstr("ends before entry"));
  EXPECT_EQ(world.disk().contents(index)->size(), index_bytes);
}

INSTANTIATE_TEST_SUITE_P(OriginalsAndCopies, LostFilesTest, testing::Values(1, 10));

}  // namespace
}  // namespace kontiki::storage
