// A tiered partition has lost its write-ahead log, and has no segment. No stand-in may hide the messages of its bucket.
#include "partition/command.h"
#include "recovery/partition_copy.h"

#include <gmock/gmock.h>

#include <cstdint>
#include <utility>
#include <vector>

namespace kontiki::recovery {
namespace {

class UploadedStart : public testing::Test {
 protected:
  // The snapshot has applied five entries. The bucket has offsets 0 to 19 of 30.
  UploadedStart() {
    partition::Partition saved;
    const EntryVisitor apply = [&](const Entry& entry) {
      saved.apply(entry);
      entries.push_back(entry);
    };
    add_entry(end, EntryKind::kTermStart, {}, apply);
    for (const std::int64_t to : {10, 20, 30}) skip_offsets(end, Offset(to), apply);
    const ObjectName name{.first = Offset(0), .end = Offset(20), .id = ObjectId(1), .previous = kNoObject};
    add_entry(end, EntryKind::kCommand, partition::encode(partition::AddObject{{name, 1000}}), apply);
    source.snapshot = {end.index, {.configurations = {}, .state = saved.snapshot()}};
    source.state.hard.doubt.open = true;
  }
  void expect_start(const LogStart& start, Offset lost_to) const {
    const PartitionCopy copy = PartitionCopy::examine(source).value();
    EXPECT_EQ(copy.source.state.start, start);
    EXPECT_THAT(copy.scan.holes, testing::IsEmpty());
    EXPECT_EQ(copy.scan.last, end);
    const Lost passed = copy.passed.value_or(Lost{});
    EXPECT_EQ(std::pair(passed.from, passed.to), std::pair(Offset(20), lost_to));
  }

  LogStart end{Index(0), Term(1), Offset(0)};
  std::vector<Entry> entries;
  LogSource source{.is_alone = true};
};

TEST_F(UploadedStart, TheLogStartsAtItsSnapshot) {
  expect_start(end, Offset(30));
}

TEST_F(UploadedStart, ItsOwnEntriesStay) {
  source.entries.assign(entries.begin() + 3, entries.end());
  expect_start({Index(3), Term(1), Offset(20)}, Offset(20));
}

TEST_F(UploadedStart, BorrowedEntriesStay) {
  source.borrowed.assign(entries.begin() + 3, entries.end());
  expect_start({Index(3), Term(1), Offset(20)}, Offset(20));
}

TEST_F(UploadedStart, AWholeLogKeepsItsStart) {
  source.entries = entries;
  const PartitionCopy copy = PartitionCopy::examine(source).value();
  EXPECT_EQ(copy.source.state.start, LogStart{});
  EXPECT_FALSE(copy.passed.has_value());
}

}  // namespace
}  // namespace kontiki::recovery
