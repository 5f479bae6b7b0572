// A mirror's offsets never take back the progress of this cluster's consumers.
#include "group/groups.h"

#include <gtest/gtest.h>

namespace kontiki::group {
namespace {

TEST(MirroredOffsets, RewindOnlyEachOther) {
  Groups groups;
  const auto commit = [&groups](std::int64_t offset, std::int32_t epoch) {
    const TopicPartition at{"t", 0};
    Entry entry;
    entry.header.index = groups.applied() + 1;
    entry.header.kind = EntryKind::kCommand;
    entry.payload = encode(CommitOffsets{"g", {{at, {Offset(offset), epoch, "", 1, kNoTime, {}}}}});
    groups.apply(entry);
    EXPECT_TRUE(groups.restore(groups.snapshot().bytes()));
    return groups.find("g")->offsets.at(at).offset.value;
  };
  EXPECT_EQ(commit(100, kCopiedEpoch), 100);
  EXPECT_EQ(commit(50, kCopiedEpoch), 50);
  EXPECT_EQ(commit(70, -1), 70);
  EXPECT_EQ(commit(70, kCopiedEpoch), 70);
  EXPECT_EQ(commit(50, kCopiedEpoch), 70);
  EXPECT_EQ(commit(80, kCopiedEpoch), 80);
  EXPECT_EQ(commit(10, 3), 10);
}

}  // namespace
}  // namespace kontiki::group
