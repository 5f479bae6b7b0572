// The writes that a log with large entries asks of the device.
#include "unit/storage/world.h"

#include <gtest/gtest.h>

namespace kontiki::storage {
namespace {

class DeviceRequests : public testing::Test {
 protected:
  static constexpr std::size_t kLargeBytes = 500'000;

  DeviceRequests() {
    world.options.wal_file_bytes = 8U << 20;
    world.options.wal_bytes_max = 8U << 20;
    world.open().create(kLog);
    while (world.store().stats().kept_files == 0) is_written_directly(kLargeBytes);
  }

  bool is_written_directly(std::size_t bytes) {
    const std::uint64_t before = world.disk().counters().direct_writes;
    entries.push_back(data_entry(entries.size() + 1, 1, std::ssize(entries),
                                 std::string(bytes, static_cast<char>(entries.size()))));
    world.store().append(kLog, std::span(entries).last(1));
    world.store().set_committed(kLog, entries.back().header.index);
    world.flush();
    world.settle();
    return world.disk().counters().direct_writes > before;
  }

  World world;
  std::vector<Entry> entries;
};

TEST_F(DeviceRequests, ThePlacesOfOneFileShareABlockOfTheSegment) {
  ASSERT_GT(world.store().first_in_memory(kLog), Index(15));
  const auto files = world.disk().files();
  const auto path = std::ranges::find_if(files, [](const std::string& one) { return one.ends_with(".seg"); });
  ASSERT_NE(path, files.end());
  std::string rest(16U << 20, '\0');
  const auto read = world.disk()
                        .open(*path, env::OpenMode::kRead)
                        .value()
                        ->read(4096, std::as_writable_bytes(std::span(rest)));
  EXPECT_GT(read.value(), 15 * kLargeBytes);
  EXPECT_EQ(rest.find_first_not_of('\0'), std::string::npos);
  EXPECT_TRUE(all_entries(world.restart_machine(), kLog) == entries);
}

TEST_F(DeviceRequests, AReaderOfSegmentsBringsOnlyLargePayloadsIntoThePageCache) {
  EXPECT_TRUE(is_written_directly(kLargeBytes));
  ASSERT_TRUE(world.store().read(kLog, Index(1), Index(1), 1));
  EXPECT_FALSE(is_written_directly(kLargeBytes));
  EXPECT_FALSE(is_written_directly(5000)) << "it shares a page with the large payload";
  EXPECT_TRUE(is_written_directly(100));
  EXPECT_TRUE(all_entries(world.restart_machine(), kLog) == entries);
}

}  // namespace
}  // namespace kontiki::storage
