// A broker has set a damaged log aside on a disk without room for its tail. A recovery finds all that the files have.
#include "base/log.h"
#include "recovery/holes.h"
#include "recovery/log_source.h"
#include "storage/segments/segment_format.h"
#include "unit/storage/held.h"

#include <gmock/gmock.h>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::recovery {
namespace {

using storage::kLog;

class WithoutRoom : public storage::HeldTest {
 protected:
  // A segment has 36 entries. The first and the fourth stay as they were written, and the start passes five.
  void SetUp() override {
    store().write_notes();
    fill(300);
    for (std::int64_t offset = 0; offset < 140; ++offset)
      if (offset < 35 || offset >= 112) filter->needed.insert(offset);
    upkeep(4);
    ASSERT_EQ(store().start(kLog).index, Index(180));
    ASSERT_THAT(files(".held"), testing::IsEmpty());
    fill(100);
    store().close();
    world.stop();
  }
  // The two held segments are 0 and 1.
  storage::SegmentFile segment(std::size_t nth) {
    return storage::list_segment_files(world.disk(), shard.folder_of(kLog), kLog).value().at(nth);
  }
  void remove(const storage::SegmentFile& file) {
    ASSERT_TRUE(world.disk().remove(file.path) && world.disk().remove(file.index_path));
  }
  void set_aside_with_little_room() {
    world.open();
    ASSERT_NE(world.found(kLog.value)->damage, std::nullopt);
    world.disk().set_capacity(world.disk().bytes_used() + (256U << 10));
    store().discard(kLog, {.term = Term(1), .doubt = {.token = 5, .open = true}});
    world.flush();
    world.stop();
  }
  std::string remains_path() const { return shard.damaged_folder_of(kLog) + "/" + storage::kRemainsName; }
  LogSource source() {
    shard.found = storage::survey_store(world.disk(), shard.dir, 1).value();
    return LogSource::open(world.disk(), shard, kLog, true).value();
  }
  static std::vector<storage::HeldFile> held_segments() {
    return {{Index(1), Index(36), 0}, {Index(109), Index(144), 0}};
  }

  Shard shard{.dir = storage::World::kDir, .found = {}};
};

TEST_F(WithoutRoom, AMissingSegmentCountsAsLostAndNotAsCleaned) {
  const storage::SegmentFile missing = segment(3);
  const storage::SegmentFile next = segment(4);
  remove(missing);
  set_aside_with_little_room();

  const LogSource found = source();
  EXPECT_EQ(found.state.held, held_segments());
  EXPECT_EQ(found.known_end, Offset(400));
  const std::vector<Lost> lost = lost_in(scan_log(found, nullptr).value());
  ASSERT_EQ(lost.size(), 1U);
  EXPECT_EQ(lost[0].from, missing.first_offset);
  EXPECT_EQ(lost[0].to, next.first_offset);
}

TEST_F(WithoutRoom, TheLogWarnsOfTheLostTail) {
  static std::string lines;
  remove(segment(3));
  set_log_sink([](LogLevel, std::string_view line) { lines += line; }, LogLevel::kWarning);
  set_aside_with_little_room();
  set_log_sink(nullptr, LogLevel::kError);
  EXPECT_THAT(lines, testing::HasSubstr("no room to save the newest entries"));
}

// After a crash, the last segment has entries behind the end that the state names.
TEST_F(WithoutRoom, TheLastSegmentStandsInForTheTail) {
  remove(segment(3));
  set_aside_with_little_room();
  storage::RemainsOfLogs remains = storage::read_remains(world.disk(), remains_path()).value();
  ASSERT_TRUE(remains.at(kLog).entries.empty());
  storage::SegmentsEnd& end = remains.at(kLog).state.end;
  const storage::SegmentsEnd whole = end;
  end.last = storage::FoundLog::end_of(job(whole.last.index.value - 1).header);
  end.bytes -= storage::kSegmentEntryBytes + job_bytes(1);
  ASSERT_TRUE(world.disk().remove(remains_path()));
  storage::write_remains(storage::NewFile(world.disk(), remains_path()), remains);

  EXPECT_EQ(source().state.end, whole);
}

TEST_F(WithoutRoom, HeldSegmentsOutliveALostState) {
  const storage::SegmentFile newest = segment(files(".seg").size() - 1);
  remove(newest);
  set_aside_with_little_room();
  ASSERT_TRUE(world.disk().remove(remains_path()));

  const LogSource found = source();
  EXPECT_EQ(found.state.held, held_segments());
  EXPECT_EQ(found.state.start.index, Index(180));
  EXPECT_EQ(found.last().index, newest.first - 1);
}

}  // namespace
}  // namespace kontiki::recovery
