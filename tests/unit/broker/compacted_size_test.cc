// A compacted topic grows with its keys, and not with its writes. Its offsets, transactions and sequences hold.

#include "unit/broker/aging_topic.h"
#include "unit/broker/old_logs.h"

namespace kontiki::broker {
namespace {

class CompactedSize : public AgingTopic {
 protected:
  // A few files with a header and an empty batch at each end take so much.
  static constexpr std::uint64_t kSmallBytes = 3000;

  CompactedSize() {
    world.create_topic(
        "t", 1, 3,
        {{"cleanup.policy", "compact"}, {"segment.ms", "1000"}, {"min.cleanable.dirty.ratio", "0.01"}});
  }
  // Returns the newest values of the two keys.
  Values write_often(int rounds) {
    Values newest;
    for (int round = 0; round < rounds; ++round) {
      newest.clear();
      for (const char* key : {"a", "b"}) newest[put(key, std::to_string(round))] = std::to_string(round);
      if (round % 50 == 0) run(25);
    }
    return newest;
  }
  std::uint64_t size(std::size_t i) { return host(i).replica()->size_bytes(); }
  void expect_small_everywhere() {
    for (std::size_t i = 0; i < world.size(); ++i) {
      const auto is_small = [&] {
        return world.host(i, "t", 0) != nullptr && host(i).replica() != nullptr && size(i) < kSmallBytes &&
               host(i).partition().high_watermark() > Offset(0);
      };
      EXPECT_TRUE(world.wait(is_small, 200 * kSecond)) << size(i) << " bytes on n" << i;
    }
  }
  void let_lead(std::size_t i) {
    run(2);
    ASSERT_TRUE(leader() == i || host(leader()).replica()->transfer_leader(World::node_id(i)));
    ASSERT_TRUE(world.wait([&] { return world.leader("t", 0) == i; }));
  }
  void tell(TransactionEvent::Kind kind, std::uint64_t number) {
    bool is_told = false;
    host(leader()).tell({.kind = kind, .producer = ProducerId(7), .number = number},
                        [&](bool told) { is_told = told; });
    ASSERT_TRUE(world.wait([&] { return is_told; }));
  }
  void put_in_transaction(const std::string& value, std::int32_t sequence) {
    std::optional<kafka::ErrorCode> error;
    host(leader()).produce(
        Slice::copy_of(batch("a", value, {ProducerId(7), 0, sequence}, kTransactionalBatch).bytes()),
        INT64_MAX / 2, [&](ProduceResult&& result) { error = result.error; });
    ASSERT_TRUE(world.wait([&] { return error.has_value(); }));
    ASSERT_EQ(*error, kafka::ErrorCode::kNone);
  }
};

// A consumer whose offset was compacted away must not be reset, since it might skip the live records.
TEST_F(CompactedSize, EveryOffsetLeadsToTheLiveRecords) {
  const Values newest = write_often(300);
  run(60);
  expect_small_everywhere();
  restart_all();
  for (std::size_t i = 0; i < world.size(); ++i) {
    let_lead(i);
    EXPECT_EQ(host(i).log_start(), Offset(0));
    for (const std::int64_t from : {0, 1, 333}) EXPECT_EQ(values_on(i, Offset(from)), newest) << from;
    EXPECT_LE(files_of_topic(i).size(), 7u);
  }
  EXPECT_EQ(put("c", "1"), 600);
}

TEST_F(CompactedSize, ALaggingAndAReplacedReplicaGetOnlyTheLiveRecords) {
  put("gone", "old");
  write_often(51);
  const std::size_t away = other_than(leader());
  world.crash(away);
  const std::int64_t deletion = put("gone", std::nullopt);
  Values newest = write_often(200);
  newest[deletion] = "deleted";
  run(60);
  world.is_founded();
  for (const bool is_replaced : {false, true}) {
    if (is_replaced) {
      let_lead(other_than(away));
      world.crash(away);
      world.node(away).disk().wipe();
    }
    world.start(away);
    run(60);
    expect_small_everywhere();
    let_lead(away);
    EXPECT_EQ(host(away).log_start(), Offset(0));
    EXPECT_EQ(values_on(away), newest);
  }
}

TEST_F(CompactedSize, ARetryOfABatchThatIsGoneIsStillARepeat) {
  put("b", "first");
  const Slice first = batch("a", "old", {ProducerId(5), 0, 0});
  ASSERT_EQ(send(Slice::copy_of(first.bytes())), 1);
  const Values newest = write_often(60);
  run(60);
  restart_all();
  EXPECT_EQ(send(Slice::copy_of(first.bytes())), 1);
  EXPECT_EQ(values_on(leader()), newest);
}

TEST_F(CompactedSize, MarkersGoAndAnOpenTransactionReplacesNothing) {
  using Kind = TransactionEvent::Kind;
  for (std::int32_t number = 1; number <= 100; ++number) {
    tell(Kind::kBegin, number);
    put_in_transaction(std::to_string(number), number - 1);
    tell(number % 2 == 1 ? Kind::kCommit : Kind::kAbort, number);
  }
  run(60);
  expect_small_everywhere();
  const Values committed{{196, "99"}};
  EXPECT_EQ(values_on(leader()), committed);
  tell(Kind::kBegin, 101);
  put_in_transaction("101", 100);
  run(60);
  restart_all();
  EXPECT_EQ(values_on(leader()), committed);
  EXPECT_EQ(host(leader()).partition().last_stable_offset(), Offset(200));
}

// Each join of two files would otherwise begin the deletion's time anew.
TEST_F(CompactedSize, ADeletionStaysForItsTimeThoughFilesAreJoined) {
  configure({{"delete.retention.ms", "400000"}});
  put("gone", "old");
  const std::int64_t deletion = put("gone", std::nullopt);
  for (int seconds = 0; seconds < 600; seconds += 25) {
    EXPECT_TRUE(seconds > 400 || values_on(leader()).contains(deletion)) << seconds;
    write_often(1);
  }
  EXPECT_EQ(values_on(leader()).size(), 2u);
}

TEST_F(CompactedSize, RetentionCutsAJoinedFile) {
  configure({{"cleanup.policy", "compact,delete"}, {"retention.ms", "300000"}});
  put("ada", "her address");
  for (int seconds = 0; seconds < 400; seconds += 25) {
    EXPECT_TRUE(seconds >= 300 || values_on(leader()).contains(0)) << seconds;
    write_often(1);
  }
  EXPECT_FALSE(any_segment_has("her address"));
  EXPECT_EQ(values_on(leader()).size(), 2u);
}

// Earlier releases compacted in place, and left an empty batch for each replaced one.
TEST_F(CompactedSize, TheEmptyBatchesOfAnOldFolderGo) {
  configure({{"min.compaction.lag.ms", "86400000"}});
  const Values newest = write_often(200);
  for (std::size_t i = 0; i < world.size(); ++i) {
    compact_in_place(world, i, "t");
    ASSERT_EQ(host(i).replica()->compacted_below(), Offset(400));
    EXPECT_GT(size(i), 40'000u);
  }
  restart_all();
  configure({{"min.compaction.lag.ms", "0"}});
  expect_small_everywhere();
  EXPECT_EQ(values_on(leader(), Offset(0)), newest);
}

}  // namespace
}  // namespace kontiki::broker
