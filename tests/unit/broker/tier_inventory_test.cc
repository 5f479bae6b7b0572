// A tiered partition guards the only copy of its records: against lost objects, ways back, and wrong times.
#include "broker/tier/rebuild.h"
#include "model/copied_batch.h"
#include "model/era.h"
#include "model/object_bytes.h"
#include "unit/broker/tiered_copies.h"

#include <gmock/gmock.h>

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace kontiki::broker {
namespace {

class TierInventory : public TieredCopies {
 protected:
  void offload(metadata::Configs configs = {}) {
    create(std::move(configs));
    produce(100);
    ASSERT_TRUE(becomes_remote());
    run(1);
  }
  bool finds(const std::string& text) { return health().contains(text); }

  // Puts an object as version 0.6 has written it for batches without a largest timestamp. It has one record.
  partition::ObjectRow put_undated(std::int64_t offset, std::int64_t time_ms, bool has_header_time = false) {
    const Slice sound = batch_of({"old"}, {}, time_ms);
    const Slice batch =
        with_max_timestamp(RecordBatchView::parse(sound.bytes()).value(), has_header_time ? time_ms : -1);
    stamp(batch.writable(), Offset(offset), 0);
    ObjectWriter writer;
    writer.add(RecordBatchView::parse(batch.bytes()).value());
    const auto number = static_cast<std::uint64_t>(offset);
    const ObjectName name{Offset(offset), Offset(offset + 1), writer.newest_ms(), ObjectId(number + 1),
                          ObjectId(number)};
    std::string& bytes =
        bucket().objects()[partition_folder("t", metadata().topic("t")->id, 0) + name.text()];
    for (const std::string& part : std::move(writer).finish(name)) bytes += part;
    return {name, bytes.size()};
  }

  // The same for the offsets 0 and 1. Only the header of the first batch has its time.
  partition::ObjectRow put_mixed(std::int64_t dated_ms, std::int64_t undated_ms) {
    const Slice dated = batch_of({"old"}, {}, dated_ms);
    const Slice sound = batch_of({"new"}, {}, undated_ms);
    const Slice undated = with_max_timestamp(RecordBatchView::parse(sound.bytes()).value(), -1);
    stamp(dated.writable(), Offset(0), 0);
    stamp(undated.writable(), Offset(1), 0);
    ObjectWriter writer;
    for (const Slice& batch : {dated, undated}) writer.add(RecordBatchView::parse(batch.bytes()).value());
    const ObjectName name{Offset(0), Offset(2), writer.newest_ms(), ObjectId(2), kNoObject};
    std::string& bytes =
        bucket().objects()[partition_folder("t", metadata().topic("t")->id, 0) + name.text()];
    for (const std::string& part : std::move(writer).finish(name)) bytes += part;
    return {name, bytes.size()};
  }
};

TEST_F(TierInventory, ALostObjectIsFoundWithoutAReaderAndByEachLeaderUntilItIsBack) {
  offload();
  auto lost = bucket().objects().extract(objects().at(1).text());
  run(3610);
  EXPECT_TRUE(finds("missing_object"));
  restart_all();
  run(3);
  EXPECT_TRUE(finds("missing_object"));
  EXPECT_EQ(fetch(objects().at(0).name.end.value).error_code, ErrorCode::kKafkaStorageError);
  bucket().objects().insert(std::move(lost));
  run(20);
  EXPECT_EQ(health(), "");
}

TEST_F(TierInventory, AnIdlePartitionMakesOneRequestAnHour) {
  offload();
  trim(50);
  run(30);
  const std::uint64_t before = bucket().requests();
  run(7200);
  EXPECT_EQ(bucket().requests() - before, 2U);
}

TEST_F(TierInventory, AnOldCopyKeepsItsRowsAndItsNewRecordsWhileTheBucketIsEmpty) {
  offload();
  copy_disks();
  const auto all = std::exchange(bucket().objects(), {});
  go_back();
  produce(100);
  confirm_copies();
  run(200);
  EXPECT_TRUE(finds("the bucket lacks the offsets 0 to 99"));
  EXPECT_TRUE(objects().empty());
  bucket().objects() = all;
  ASSERT_TRUE(becomes_remote());
  EXPECT_TRUE(reads_all());
  run(2);
  EXPECT_FALSE(finds("missing_object"));
}

TEST_F(TierInventory, ACopyUploadsNothingUntilAStartWithoutItsFlag) {
  offload();
  copy_disks();
  const auto before = bucket().objects();
  go_back();
  produce(100);
  run(20);
  EXPECT_TRUE(finds("uploads and deletes nothing"));
  run(600);
  EXPECT_TRUE(bucket().objects() == before);
  EXPECT_TRUE(reads_all());
  confirm_copies();
  ASSERT_TRUE(becomes_remote(900));
  EXPECT_GT(bucket().objects().size(), before.size());
  EXPECT_TRUE(reads_all());
}

TEST_F(TierInventory, ACopyDeletesNoObject) {
  offload();
  copy_disks();
  go_back();
  std::size_t removals = 0;
  bucket().on_removal([&](const std::string&) { ++removals; });
  trim(100);
  run(20);  // After 30 s the lead may return to the preferred broker, which has to look first.
  EXPECT_TRUE(finds("while it runs with --accept-old-copy"));
  delete_topic();
  run(30);
  EXPECT_EQ(removals, 0U);
  EXPECT_EQ(metadata().tiering().tombstones.size(), 1U);
}

TEST_F(TierInventory, LeftOutObjectsAreNamedAndLastForTheirOwnRetention) {
  offload({{"retention.ms", "1500000"}});
  produce(5);
  run(1);
  copy_disks();
  run(900);
  produce(100);
  ASSERT_TRUE(becomes_remote());
  go_back();
  run(20);
  confirm_copies();
  run(880);
  EXPECT_TRUE(finds("with messages up to offset 204 that the partition leaves out"));
  EXPECT_EQ(host().log_start(), Offset(100));
  run(700);
  EXPECT_GT(host().log_start(), Offset(kSkippedOffsets));
  EXPECT_FALSE(finds("leaves out"));
}

TEST_F(TierInventory, AnUploadedSurplusLeavesTheDisksBeforeItFillsASegment) {
  World::Options options = tiered_world();
  options.small_wal = false;
  options.tier->upload_every_ms = 3000;
  TieredSite site(options);
  site.create({{"local.retention.ms", "-1"}, {"local.retention.bytes", "0"}});
  site.produce(600);
  EXPECT_TRUE(site.becomes_remote(180));
}

TEST_F(TierInventory, TheLogCorrectsTheLargestTimestampOfAHeader) {
  create();
  const std::int64_t time_ms = now_ms() - 5;
  const Slice sound = batch_of({"a"}, {}, time_ms);
  for (const std::int64_t said_ms : {std::int64_t{-1}, time_ms - 1, time_ms + 1}) {
    const Slice batch = with_max_timestamp(RecordBatchView::parse(sound.bytes()).value(), said_ms);
    const auto answer = only(world.client(leader()).call(produce_of("t", 0, batch), kProduceVersion));
    ASSERT_EQ(answer.error_code, ErrorCode::kNone);
    const Slice stored = fetch(answer.base_offset).records->whole();
    EXPECT_EQ(RecordBatchView::validate(stored.bytes()).value().max_timestamp(), time_ms);
  }
}

// The third object has older records than the second, as after an import.
TEST_F(TierInventory, ObjectsWithoutATimeGoByTheirRecords) {
  create({{"retention.ms", "1000000"}});
  const std::int64_t began_ms = now_ms();
  bucket().set_faults({.refused = 100});
  produce(3);
  for (const partition::ObjectRow& row : {put_undated(0, began_ms - 2'000'000), put_undated(1, began_ms),
                                          put_undated(2, began_ms - 2'000'000, true)}) {
    const multiraft::Proposal proposal{.kind = EntryKind::kCommand,
                                       .payload = partition::encode(partition::AddObject{row})};
    ASSERT_TRUE(host().replica()->propose({&proposal, 1}));
  }
  bucket().set_faults({});
  ASSERT_TRUE(becomes_remote());
  EXPECT_EQ(look_up(began_ms - 1000).offset, 1);
  run(300);
  EXPECT_EQ(host().log_start(), Offset(1));
  run(1000);
  EXPECT_EQ(host().log_start(), Offset(3));
}

TEST_F(TierInventory, AnObjectWithSomeUndatedBatchesGoesByItsRecords) {
  create({{"retention.ms", "1000000"}});
  const std::int64_t began_ms = now_ms();
  bucket().set_faults({.refused = 100});
  produce(3);
  for (const partition::ObjectRow& row :
       {put_mixed(began_ms - 2'000'000, began_ms), put_undated(2, began_ms, true)}) {
    const multiraft::Proposal proposal{.kind = EntryKind::kCommand,
                                       .payload = partition::encode(partition::AddObject{row})};
    ASSERT_TRUE(host().replica()->propose({&proposal, 1}));
  }
  bucket().set_faults({});
  ASSERT_TRUE(becomes_remote());
  EXPECT_EQ(look_up(began_ms - 1000).offset, 1);
  run(300);
  EXPECT_EQ(host().log_start(), Offset(0));
  run(1000);
  EXPECT_EQ(host().log_start(), Offset(3));
}

TEST(TierRebuild, OldRowsStayBesideTheListedOnes) {
  Prng prng(1);
  const partition::ObjectRow old_row{{Offset(0), Offset(10), 1, ObjectId(1), kNoObject}, 5};
  partition::Tier old;
  old.apply(partition::AddObject{old_row}, Term(1), Offset(0), Offset(10));
  const ObjectPath later{"t", Uuid::random(prng), 0, {Offset(10), Offset(20), 2, ObjectId(2), ObjectId(1)}};
  const std::vector<env::ListedObject> listed{{later.text(), 6}};
  EXPECT_EQ(rows_of_listing(listed, old, Offset(0), Offset(20), Term(kSkippedTerms)),
            (partition::ReplaceObjects{{old_row, {later.name, 6}}, Offset(20)}));
}

}  // namespace
}  // namespace kontiki::broker
