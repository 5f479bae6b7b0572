// A recovery names the offsets of lost held segments, and none of their sound neighbours.
#include "recovery/held_files.h"
#include "storage/codec.h"
#include "storage/segments/segments.h"
#include "unit/storage/held.h"

#include <gmock/gmock.h>

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>

namespace kontiki::recovery {
namespace {

class LostHeldTest : public storage::HeldTest {
 protected:
  void SetUp() override {
    fill(400);
    store().hold(storage::kLog, Index(250));
    world.flush();
    world.stop();
    const auto found = storage::survey_store(world.disk(), storage::World::kDir, 1);
    ASSERT_TRUE(found);
    source = LogSource::open(world.disk(), {storage::World::kDir, *found}, storage::kLog, true).value();
    ASSERT_GE(source.state.held.size(), 5U);
  }
  std::string path_of(std::size_t place, const char* suffix) const {
    return source.folder + "/" + storage::number_name(source.state.held[place].first.value, suffix);
  }
  void remove(std::size_t place, const char* suffix) {
    ASSERT_TRUE(world.disk().remove(path_of(place, suffix)));
  }
  std::set<std::int64_t> offsets_of(std::size_t first, std::size_t last) const {
    std::set<std::int64_t> offsets;
    for (Index i = source.state.held[first].first; i <= source.state.held[last].last; ++i)
      offsets.insert(job(i.value).header.base_offset.value);
    return offsets;
  }
  std::set<std::int64_t> named() const {
    const auto lost = find_lost_held(source);
    std::set<std::int64_t> offsets;
    for (const Lost& one : lost.value())
      for (std::int64_t offset = one.from.value; offset < one.to.value; ++offset) offsets.insert(offset);
    return offsets;
  }

  LogSource source;
};

TEST_F(LostHeldTest, TheIndexTellsTheOffsets) {
  source.state.held.erase(source.state.held.begin());  // its jobs are finished
  remove(0, ".seg");
  EXPECT_EQ(named(), offsets_of(0, 0));
}

TEST_F(LostHeldTest, WithoutAnIndexTheNeighboursTellThem) {
  for (const std::size_t place : {1U, 2U})
    for (const char* suffix : {".seg", ".idx"}) remove(place, suffix);
  EXPECT_EQ(named(), offsets_of(1, 2));
}

TEST_F(LostHeldTest, ADamagedHeaderLosesNoOffset) {
  ASSERT_TRUE(world.disk().flip_bit(path_of(1, ".seg"), 20, 0));
  remove(1, ".idx");
  EXPECT_THAT(named(), testing::IsEmpty());
}

TEST_F(LostHeldTest, TheFilesOfAnUnfinishedTransferAreSetAside) {
  const std::string dir = storage::World::kDir;
  const std::size_t below_start = source.state.held.size();
  source.state.held.push_back({source.state.start.index + 1, source.state.start.index + 500, 7});
  const std::string complete = source.folder + "/" + storage::number_name(7, storage::kHeldSuffix);
  const std::string unlisted = source.folder + "/" + storage::number_name(8, storage::kHeldSuffix);
  for (const std::string& path : {complete, unlisted}) storage::NewFile(world.disk(), path).finish();

  storage::FileSwap swap(world.disk(), dir + "/staging", dir + "/aside");
  EXPECT_EQ(mend_held(source, source.folder, swap).value().size(), below_start);
  ASSERT_TRUE(swap.commit());
  for (const std::string& path : {complete, unlisted})
    EXPECT_THAT(world.disk().files(), testing::Contains(dir + "/aside" + path.substr(dir.size())));
}

}  // namespace
}  // namespace kontiki::recovery
