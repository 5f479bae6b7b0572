// A full disk may have no room for an index. That stops no read, and is no damage.
#include "unit/storage/mending.h"

namespace kontiki::storage {
namespace {

class IndexWithoutRoom : public MendingTest {
 protected:
  std::string first_index() {
    const std::string segment = head_of(1).path;
    return segment.substr(0, segment.size() - 3) + "idx";
  }
  std::uint64_t index_bytes() { return world.disk().contents(first_index())->size(); }
  void cut_index_and_fill_disk(std::uint64_t bytes) {
    ASSERT_TRUE(world.disk().open(first_index(), env::OpenMode::kWrite).value()->truncate(bytes));
    world.disk().set_capacity(world.disk().bytes_used());
  }
};

TEST_F(IndexWithoutRoom, ReadsGoOnAndWriteItOnceThereIsRoom) {
  const std::uint64_t whole = index_bytes();
  cut_index_and_fill_disk(0);
  EXPECT_TRUE(reads(20));
  EXPECT_EQ(unreadable(), std::vector<std::uint64_t>());
  EXPECT_EQ(index_bytes(), 0U);
  world.disk().set_capacity(std::nullopt);
  EXPECT_TRUE(reads(20));
  EXPECT_EQ(index_bytes(), whole);
}

TEST_F(IndexWithoutRoom, AMissingFooterIsNoDamageAndTheNextStartWritesIt) {
  const std::uint64_t whole = index_bytes();
  cut_index_and_fill_disk(whole - kIndexEntryBytes / 2);
  scrub();
  EXPECT_FALSE(segment_repair().damage_of(kLog));
  world.disk().set_capacity(std::nullopt);
  world.restart_process();
  EXPECT_EQ(index_bytes(), whole);
  expect_whole();
}

}  // namespace
}  // namespace kontiki::storage
