// A tiered partition has lost its write-ahead log, and has no segment. No stand-in may hide the messages of its bucket.
#include "partition/command.h"
#include "recovery/finished_gaps.h"
#include "recovery/partition_copy.h"
#include "unit/broker/world.h"

#include <gmock/gmock.h>

#include <cstdint>
#include <vector>

namespace kontiki::recovery {
namespace {

class UploadedStart : public testing::Test {
 protected:
  // The snapshot has applied five entries. The bucket has offsets 0 to 19 of 30.
  UploadedStart() {
    add_entry(end, EntryKind::kTermStart, {}, applying);
    for (const std::int64_t to : {10, 20, 30}) skip_offsets(end, Offset(to), applying);
    const ObjectName name{.first = Offset(0), .end = Offset(20), .id = ObjectId(1), .previous = kNoObject};
    add_entry(end, EntryKind::kCommand, partition::encode(partition::AddObject{{name, 1000}}), applying);
    save();
    source.state.hard.doubt.open = true;
  }
  // Readers stop at an offset that neither the bucket nor the log has.
  void expect_lost_up_to(Offset to) const {
    const PartitionCopy copy = PartitionCopy::examine(source).value();
    EXPECT_EQ(copy.source.state.start.next_offset, Offset(20));
    std::int64_t lost_offsets = copy.passed ? copy.passed->to - copy.passed->from : 0;
    for (const Lost& lost : lost_in(copy.scan)) lost_offsets += lost.to - lost.from;
    EXPECT_EQ(lost_offsets, to - Offset(20));
    LogStart last = copy.source.state.start;
    const auto walked = walk_mended(copy.source, copy.scan.holes, last.index + 1, [&](const Entry& entry) {
      ASSERT_EQ(entry.header.index, last.index + 1);
      ASSERT_EQ(entry.header.base_offset, last.next_offset);
      last = storage::FoundLog::end_of(entry.header);
    });
    EXPECT_TRUE(walked.has_value());
    EXPECT_EQ(last, end);
  }
  void apply(const Entry& entry) {
    saved.apply(entry);
    if (entries.size() < 5) entries.push_back(entry);
  }
  void save() { source.snapshot = {end.index, {.configurations = {}, .state = saved.snapshot()}}; }

  const EntryVisitor applying = [this](const Entry& entry) { apply(entry); };
  partition::Partition saved;
  LogStart end{Index(0), Term(1), Offset(0)};
  std::vector<Entry> entries;
  LogSource source{.is_alone = true};
};

TEST_F(UploadedStart, TheLogStartsWhereTheBucketEnds) {
  expect_lost_up_to(Offset(30));
}

TEST_F(UploadedStart, SoDoesALogThatIsTooLongForStandIns) {
  while (end.index.value < kStandInsInMemoryMax + 10) add_entry(end, EntryKind::kTermStart, {}, applying);
  save();
  expect_lost_up_to(Offset(30));
}

TEST_F(UploadedStart, StandInsLeadToItsFirstEntry) {
  source.entries = {entries.back()};
  expect_lost_up_to(Offset(30));
}

TEST_F(UploadedStart, ItsOwnEntriesStay) {
  source.entries.assign(entries.begin() + 3, entries.end());
  expect_lost_up_to(Offset(20));
}

TEST_F(UploadedStart, BorrowedEntriesStay) {
  source.borrowed.assign(entries.begin() + 3, entries.end());
  expect_lost_up_to(Offset(20));
}

TEST_F(UploadedStart, TheGroupOfRedrivesBeginsInTheBucket) {
  broker::World world({.nodes = 1, .shards = 1});
  world.create_topic("dead", 1, 1, {{"errors.deadletterqueue.group.enable", "true"}});
  world.sim().run_for(2 * broker::kSecond);
  source.log_id = world.group("dead", 0);
  const PartitionCopy copy = PartitionCopy::examine(source).value();

  const auto changes = finish_gaps(copy, {entries.at(3)}, world.broker(0).shard(0).cluster()).value();
  EXPECT_EQ(changes.at(0).kind, share::Change::Kind::kBegin);
  EXPECT_EQ(changes.at(0).start, Offset(0));
}

TEST_F(UploadedStart, AWholeLogKeepsItsStart) {
  source.entries = entries;
  const PartitionCopy copy = PartitionCopy::examine(source).value();
  EXPECT_EQ(copy.source.state.start, LogStart{});
  EXPECT_FALSE(copy.passed.has_value());
}

}  // namespace
}  // namespace kontiki::recovery
