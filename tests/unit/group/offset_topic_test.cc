// A reader of __consumer_offsets ends with the coordinator's offsets, wherever it begins and however far it is behind.
#include "group/offset_topic.h"

#include "model/record_batch.h"
#include "world.h"

#include <gtest/gtest.h>

namespace kontiki::group {
namespace {

using namespace std::string_literals;

// Keeps the newest value of each key, as a monitoring tool does.
struct TopicReader {
  Offset next = Offset(0);
  std::map<std::string, std::string> table;
  std::size_t records = 0;

  void read(const OffsetLog& log, std::size_t bytes_max = 10'000) {
    for (bool more = true; more;) {
      const auto step = log.read(next, bytes_max, true, 1);
      for (const Slice& bytes : step.batches) take(RecordBatchView::validate(bytes.bytes()).value());
      EXPECT_EQ(step.next, next);
      more = step.more;
    }
  }
  void take(const RecordBatchView& batch) {
    EXPECT_GE(batch.base_offset(), next);
    next = batch.base_offset() + batch.record_count();
    batch.for_each([this](const RecordBatchView::Record& record) {
      const std::string key(as_text(record.key.value()));
      ++records;
      table.erase(key);
      if (record.value) table[key] = as_text(*record.value);
      return true;
    });
  }
};

class OffsetTopicTest : public testing::Test {
 protected:
  void apply(const Command& command) {
    Entry entry;
    entry.header.index = groups.applied() + 1;
    entry.header.kind = EntryKind::kCommand;
    entry.payload = encode(command);
    topic.apply(entry, now_ms);
  }
  static Offsets offsets_of(std::int64_t offset, std::int32_t partitions) {
    Offsets offsets;
    for (std::int32_t i = 0; i < partitions; ++i)
      offsets[{"t", i}] = {Offset(offset), 3, "m", 5, kNoTime, {}};
    return offsets;
  }
  void commit(const std::string& group, std::int64_t offset, std::int32_t partitions = 1) {
    apply(CommitOffsets{group, offsets_of(offset, partitions)});
  }
  const OffsetLog& open() {
    topic.close();
    topic.open();
    while (topic.is_loading()) topic.load(7, now_ms);
    return *topic.log();
  }
  std::map<std::string, std::string> state() const {
    std::map<std::string, std::string> table;
    for (const auto& [name, group] : groups.all())
      for (const auto& [at, committed] : group.offsets)
        table[key_bytes({name, at.topic, at.partition})] = offset_value(committed);
    return table;
  }

  FakeTopics topics;
  Groups groups;
  OffsetTopic topic{groups, topics};
  TopicReader reader;
  std::int64_t now_ms = 1000;
};

TEST(OffsetRecords, HaveKafkasBytes) {
  EXPECT_EQ(key_bytes({"g", "t", 258}), "\0\1\0\1g\0\1t\0\0\1\2"s);
  EXPECT_EQ(key_bytes({"g"}), "\0\2\0\1g"s);
  const std::string nine = "\0\0\0\0\0\0\0\x09"s, five = "\0\0\0\0\0\0\0\5"s;
  EXPECT_EQ(offset_value({Offset(9), 3, "m", 5, kNoTime, {}}), "\0\3"s + nine + "\0\0\0\3\0\1m"s + five);
  EXPECT_EQ(offset_value({Offset(9), kCopiedEpoch, "", 5, kNoTime, {}}),
            "\0\3"s + nine + "\xFF\xFF\xFF\xFF\0\0"s + five);
  EXPECT_EQ(offset_value({Offset(9), 3, "m", 5, 9, {}}), "\0\1"s + nine + "\0\1m"s + five + nine);
}

TEST_F(OffsetTopicTest, GivesEachCurrentOffsetAndThenEachCommit) {
  for (const char* group : {"a", "b", "c"})
    for (const int offset : {1, 2}) commit(group, offset, 10);
  EXPECT_EQ(topic.log(), nullptr);
  const OffsetLog& log = open();
  reader.read(log, 1);
  EXPECT_EQ(reader.records, 30u);
  for (const int offset : {3, 4}) commit("b", offset);
  reader.read(log);
  EXPECT_EQ(reader.records, 32u);
  EXPECT_EQ(reader.table, state());
}

TEST_F(OffsetTopicTest, ChangesDuringTheLoadAreNotUndone) {
  for (const char* group : {"a", "b", "c"}) commit(group, 1, 10);
  topic.open();
  topic.load(15, now_ms);
  ASSERT_TRUE(topic.is_loading());
  for (const char* group : {"a", "c"}) commit(group, 2, 5);
  apply(DeleteGroup{"b"});
  topic.load(100, now_ms);
  ASSERT_FALSE(topic.is_loading());
  reader.read(*topic.log());
  EXPECT_EQ(reader.table, state());
}

TEST_F(OffsetTopicTest, EveryKindOfDeletionReachesAReaderThatWasAway) {
  const std::vector<Command> deletions = {DeleteOffsets{"g", {{"t", 1}}}, DeleteGroup{"g"},
                                          DeleteTopicOffsets{"t", {}}, Expire{"g", 1000, 10}};
  for (const Command& deletion : deletions) {
    commit("g", 1, 3);
    reader.read(open());
    ASSERT_EQ(reader.table.size(), 3u);
    topic.close();
    apply(deletion);
    open();
    EXPECT_FALSE(topic.may_lack_tombstones(reader.next));
    reader.read(*topic.log());
    EXPECT_LT(reader.table.size(), 3u);
    EXPECT_EQ(reader.table, state());
  }
}

TEST_F(OffsetTopicTest, ATransactionsOffsetsAppearAtItsCommit) {
  using enum TransactionEvent::Kind;
  const OffsetLog& log = open();
  std::uint64_t number = 0;
  for (const auto end : {kAbort, kCommit}) {
    apply(TellTransaction{{.kind = kBegin, .producer = ProducerId(1), .number = ++number}});
    apply(StageOffsets{"g", ProducerId(1), offsets_of(7, 2)});
    EXPECT_TRUE(log.is_empty());
    apply(TellTransaction{{.kind = end, .producer = ProducerId(1), .number = number}});
  }
  reader.read(log);
  EXPECT_EQ(reader.records, 2u);
  EXPECT_EQ(reader.table, state());
}

TEST_F(OffsetTopicTest, MemoryIsBoundedAndASlowReaderStillGetsTheNewestOffsets) {
  commit("idle", 1);
  const OffsetLog& log = open();
  reader.read(log);
  commit("idle", 2);
  for (int offset = 0; offset < 200; ++offset) commit("busy", offset, 100);
  EXPECT_LT(log.size(), OffsetLog::kReplacedBytesMax / 200);
  reader.read(log);
  EXPECT_EQ(reader.table, state());
  EXPECT_EQ(reader.next, log.end());
}

TEST_F(OffsetTopicTest, NoValueOutlivesItsTombstone) {
  const OffsetLog& log = open();
  commit("gone", 1);
  reader.read(log);
  apply(DeleteGroup{"gone"});
  commit("stays", 1);
  topic.drop_old_tombstones(now_ms + OffsetTopic::kTombstoneMs + 1);
  EXPECT_EQ(log.size(), 1u);
  EXPECT_TRUE(topic.may_lack_tombstones(reader.next));
  TopicReader fresh;
  fresh.read(log);
  EXPECT_EQ(fresh.table, state());
}

TEST_F(OffsetTopicTest, TombstonesAndRememberedDeletionsAreBounded) {
  const std::string name(30'000, 'g');
  const OffsetLog& log = open();
  commit(name, 1, 1000);
  const Offset before = log.end();
  apply(DeleteGroup{name});
  EXPECT_LE(log.size(), (OffsetLog::kTombstoneBytesMax + OffsetLog::kReplacedBytesMax) / name.size());
  EXPECT_LE(open().size(), OffsetTopic::kDeletionBytesMax / name.size());
  EXPECT_TRUE(topic.may_lack_tombstones(before));
}

TEST_F(OffsetTopicTest, AGroupIsWrittenWhenItsRebalanceEnds) {
  const OffsetLog& log = open();
  const Member member{"m", std::nullopt, "c", "h", 2, 1, {{"range", Slice::copy_of("S")}}, {}};
  apply(BeginGeneration{"g", 4, 0, "consumer", "range", "m", {{"m", member}}});
  EXPECT_TRUE(log.is_empty());
  apply(Assign{"g", 4, {{"m", Slice::copy_of("X")}}});
  reader.read(log);
  EXPECT_EQ(reader.table.at(key_bytes({"g"})),
            "\0\3\0\10consumer\0\0\0\4\0\5range\0\1m"s + std::string(8, '\xFF') +
                "\0\0\0\1\0\1m\xFF\xFF\0\1c\0\1h\0\0\0\1\0\0\0\2\0\0\0\1S\0\0\0\1X"s);
}

}  // namespace
}  // namespace kontiki::group
