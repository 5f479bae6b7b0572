// The rules by which a tiered topic deletes local records and objects, and what they make of a way back in time.
#include "broker/tier/rebuild.h"
#include "model/era.h"
#include "unit/broker/tiered_copies.h"

#include <gmock/gmock.h>

namespace kontiki::broker {
namespace {

class TierDeletion : public TieredCopies {};

TEST_F(TierDeletion, NoLocalRecordGoesBeforeItsObjectIsCommitted) {
  create({{"local.retention.bytes", "1"}, {"segment.ms", "1000"}});
  run(5);
  bucket().set_faults({.lost_answers = 100});
  produce(300);
  run(400);
  EXPECT_FALSE(objects().empty());
  for (std::size_t i = 0; i < world.size(); ++i)
    EXPECT_EQ(world.host(i, "t", 0)->replica()->first_offset(), Offset(0));
  EXPECT_TRUE(reads_all());
  bucket().set_faults({});
  EXPECT_TRUE(becomes_remote());
  EXPECT_TRUE(reads_all());
}

TEST_F(TierDeletion, ATrimDeletesExactlyTheObjectsThatEndAtOrBelowIt) {
  create();
  produce(200);
  ASSERT_TRUE(becomes_remote());
  std::vector<ObjectPath> kept = objects();
  const Offset start = kept.at(2).name.end - 1;
  ObjectPath orphan = kept[0];
  orphan.name.id = ObjectId(7);
  bucket().objects()[orphan.text()] = "it was never committed";
  orphan.name.end = start + 1;
  bucket().objects()[orphan.text()] = "this one, too";
  const std::string foreign = partition_folder("t", orphan.topic_id, 0) + "0-notes";
  bucket().objects()[foreign] = "of a person";
  kept.erase(kept.begin(), kept.begin() + 2);
  kept.insert(kept.begin(), orphan);
  trim(start.value);
  run(30);
  EXPECT_EQ(objects(), kept);
  EXPECT_TRUE(bucket().objects().contains(foreign));
  EXPECT_TRUE(reads_all(start.value));
  EXPECT_EQ(fetch(start.value - 1).error_code, ErrorCode::kOffsetOutOfRange);
}

TEST_F(TierDeletion, RetentionByTimeTakesOnlyExpiredObjects) {
  create({{"retention.ms", "900000"}});
  produce(100);
  run(600);
  produce(100);
  run(200);
  EXPECT_TRUE(reads_all());
  run(130);
  EXPECT_EQ(host().log_start(), Offset(100));
  EXPECT_EQ(objects().at(0).name.first, Offset(100));
  EXPECT_TRUE(reads_all(100));
  run(600);
  EXPECT_TRUE(objects().empty());
  produce(100);
  ASSERT_TRUE(becomes_remote());
  EXPECT_TRUE(reads_all(200));
}

TEST_F(TierDeletion, RetentionBySizeLeavesAtLeastThatSize) {
  create({{"retention.bytes", "200000"}});
  produce(300);
  ASSERT_TRUE(becomes_remote());
  run(30);
  std::size_t bytes = 0;
  for (const ObjectPath& path : objects()) bytes += bucket().objects().at(path.text()).size();
  EXPECT_GE(bytes, 200'000U);
  EXPECT_LT(bytes, 200'000U + (65U << 10));
  EXPECT_TRUE(reads_all(host().log_start().value));
}

TEST_F(TierDeletion, ADeletedTopicLosesItsFolderAndLateUploadsButNotItsNamesakes) {
  create();
  produce(100);
  ASSERT_TRUE(becomes_remote());
  bucket().set_faults({.late = 100, .late_us = 3600 * kSecond});
  produce(40);
  run(2);
  bucket().set_faults({});
  delete_topic();
  EXPECT_TRUE(within(30, [&] { return objects().empty(); }));
  acknowledged.clear();
  create();
  produce(100);
  ASSERT_TRUE(becomes_remote());
  const std::vector<ObjectPath> of_new = objects();
  run(3600);
  EXPECT_GT(objects().size(), of_new.size());
  EXPECT_TRUE(within(3 * 3600, [&] { return metadata().tiering().tombstones.empty(); }));
  EXPECT_EQ(objects(), of_new);
  EXPECT_TRUE(reads_all());
}

TEST_F(TierDeletion, ABrokerWithAnotherBucketUploadsAndDeletesNothing) {
  create();
  produce(100);
  ASSERT_TRUE(becomes_remote());
  const std::vector<ObjectPath> before = objects();
  bucket().set_address("s3://other/");
  restart_all();
  produce(100);
  trim(50);
  run(300);
  EXPECT_THAT(health(), testing::HasSubstr("Start it with --bucket s3://sim/tier/"));
  EXPECT_EQ(fetch(50).error_code, ErrorCode::kKafkaStorageError);
  EXPECT_TRUE(reads_all(100));
  delete_topic();
  run(60);
  EXPECT_EQ(objects(), before);
}

TEST_F(TierDeletion, ABrokerWithAnEmptyDiskCopiesOnlyTheLocalRecords) {
  create();
  produce(500);
  ASSERT_TRUE(becomes_remote());
  produce(5);
  const std::size_t lost = other_than(leader());
  world.is_founded();
  world.crash(lost);
  world.node(lost).disk().wipe();
  world.start(lost);
  ASSERT_TRUE(within(30, [&] {
    const PartitionHost* one = world.host(lost, "t", 0);
    return one != nullptr && one->partition().same_state(host().partition()) && health().empty();
  }));
  EXPECT_LT(world.host(lost, "t", 0)->replica()->size_bytes(), 20'000U);
  ASSERT_TRUE(within(
      60, [&] { return leader() == lost || !host().replica()->transfer_leader(World::node_id(lost)); }));
  ASSERT_EQ(leader(), lost);
  EXPECT_TRUE(reads_all());
}

TEST_F(TierDeletion, AnOldCopyGoesOnFromItsOwnObjectsAndDeletesNoOthers) {
  create();
  produce(100);
  ASSERT_TRUE(becomes_remote());
  produce(10);
  run(1);
  copy_disks();
  produce(100);
  ASSERT_TRUE(becomes_remote());
  const std::vector<ObjectPath> before = objects();
  bucket().set_faults({.refused = 100});
  go_back();
  EXPECT_EQ(fetch(0).error_code, ErrorCode::kKafkaStorageError);
  EXPECT_EQ(look_up(-2).error_code, ErrorCode::kKafkaStorageError);
  produce(100);
  EXPECT_GT(acknowledged.rbegin()->first, 1 << 30);
  EXPECT_TRUE(reads_all(100));
  bucket().set_faults({});
  confirm_copies();
  ASSERT_TRUE(becomes_remote(900));
  EXPECT_TRUE(reads_all());
  EXPECT_TRUE(reads_all(500));
  EXPECT_THAT(objects(), testing::IsSupersetOf(before));
  std::vector<ObjectName> listed, named;
  for (const ObjectPath& path : objects()) listed.push_back(path.name);
  for (const partition::ObjectRow& row : host().partition().tier().rows()) named.push_back(row.name);
  EXPECT_EQ(chain_of(listed), named);
}

TEST_F(TierDeletion, AReturnToTheWrongCopyHidesNothingFromTheRightOne) {
  create();
  produce(100);
  ASSERT_TRUE(becomes_remote());
  run(1);
  copy_disks();
  const auto older = std::pair(copies, copied);
  produce(100);
  ASSERT_TRUE(becomes_remote());
  run(1);
  copy_disks();
  const auto newer = std::pair(copies, copied);
  for (const auto& moment : {older, newer}) {
    std::tie(copies, copied) = moment;
    go_back();
    produce(100);
    confirm_copies();
    ASSERT_TRUE(becomes_remote(900));
    EXPECT_TRUE(reads_all());
  }
}

TEST_F(TierDeletion, TheFirstObjectOfALogLeavesItsLeadingGapToOlderObjects) {
  create();
  std::optional<ErrorCode> skipped;
  host().skip_to(Offset(kSkippedOffsets), [&](ErrorCode error) { skipped = error; });
  ASSERT_TRUE(world.wait([&] { return skipped == ErrorCode::kNone; }));
  run(30);
  produce(100);
  ASSERT_TRUE(becomes_remote());
  EXPECT_EQ(objects().at(0).name.first, Offset(kSkippedOffsets));
  EXPECT_TRUE(reads_all(host().log_start().value));
}

TEST_F(TierDeletion, AnOldCopyNamesTheObjectsThatItsOriginalHasDeleted) {
  create();
  produce(200);
  ASSERT_TRUE(becomes_remote());
  run(1);
  copy_disks();
  const Offset start = objects().at(2).name.first;
  trim(start.value);
  run(30);
  go_back();
  ASSERT_TRUE(within(30, [&] { return !host().partition().awaits_objects(); }));
  run(2);
  EXPECT_EQ(look_up(-2).offset, 0);
  EXPECT_THAT(health(), testing::HasSubstr("trim t -p 0 --before-offset " + std::to_string(start.value)));
  EXPECT_TRUE(reads_all(start.value));
}

TEST_F(TierDeletion, ARebuildHidesNoObjectThatIsMissingInTheMiddle) {
  create();
  produce(200);
  ASSERT_TRUE(becomes_remote());
  run(1);
  copy_disks();
  const ObjectPath missing = objects().at(2);
  bucket().objects().erase(missing.text());
  go_back();
  ASSERT_TRUE(within(30, [&] { return !host().partition().awaits_objects(); }));
  EXPECT_EQ(std::ssize(read()), missing.name.first.value);
  EXPECT_EQ(fetch(missing.name.first.value).error_code, ErrorCode::kKafkaStorageError);
  EXPECT_TRUE(reads_all(missing.name.end.value));
}

TEST(TierRebuild, AnObjectThatReachesBehindTheLocalStartCountsOnlyUpToIt) {
  Prng prng(1);
  const ObjectPath one{"t", Uuid::random(prng), 0, {Offset(0), Offset(10), 1, ObjectId(1), kNoObject}};
  ObjectPath two = one, three = one;
  two.name = {Offset(10), Offset(20), 2, ObjectId(2), ObjectId(1)};
  three.name = {Offset(20), Offset(30), 3, ObjectId(3), ObjectId(2)};
  const std::vector<env::ListedObject> listed{
      {one.text(), 5}, {two.text(), 6}, {three.text(), 7}, {"t/x", 1}};
  EXPECT_EQ(rows_of_listing(listed, {}, Offset(0), Offset(15), Term(kSkippedTerms)),
            (partition::ReplaceObjects{{{one.name, 5}, {two.name, 6}}, Offset(15)}));
  EXPECT_EQ(rows_of_listing(listed, {}, Offset(10), Offset(40), Term(kSkippedTerms)),
            (partition::ReplaceObjects{{{two.name, 6}, {three.name, 7}}, Offset(30)}));
}

}  // namespace
}  // namespace kontiki::broker
