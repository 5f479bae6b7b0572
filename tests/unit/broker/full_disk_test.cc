// Disks that are nearly full become free again: everything that has to be written first may use the reserve, and
// nothing else may.

#include "broker/cluster/health/disk_watch.h"
#include "broker/replicas/partition_host.h"
#include "model/record_headers.h"
#include "multiraft/shard_parts.h"
#include "share_fixture.h"

#include <gmock/gmock.h>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;
using multiraft::DiskRoom;

class FullDiskTest : public ShareGroupsTest {
 protected:
  static constexpr std::int8_t kAccept = 1, kReject = 3;
  static constexpr std::int64_t kJobs = 40;
  static constexpr std::size_t kJobBytes = 50'000;

  FullDiskTest() : ShareGroupsTest({.nodes = 3, .small_wal = true}) {
    world.create_topic("dlq.out", 1, 3, {{"errors.deadletterqueue.group.enable", "true"}});
    set("errors.deadletterqueue.topic.name", "dlq.out");
    set("errors.deadletterqueue.copy.record.enable", "true");
    configure({{"retention.ms", "-1"}, {"segment.bytes", "1048576"}});
    run(10);  // until the clocks are settled
  }
  void run(std::int64_t seconds) { world.sim().run_for(seconds * kSecond); }
  void configure(metadata::Configs configs) {
    const Uuid topic = world.broker(0).shard(0).cluster().topic("t")->id;
    ASSERT_TRUE(world.submit(0, metadata::SetTopicConfigs{topic, std::move(configs), {}}));
    run(1);
  }
  void make_queue() { configure({{"retention.unfinished", "true"}, {"retention.bytes", "0"}}); }
  ErrorCode try_send(const Slice& batch) {
    return only(world.client(leader()).call(produce_of("t", 0, batch), kProduceVersion)).error_code;
  }
  void send_jobs() {
    for (int i = 0; i < kJobs; ++i)
      ASSERT_EQ(try_send(batch_of({std::string(kJobBytes, 'j')})), ErrorCode::kNone);
  }
  // Rejects the first job and accepts the others.
  void work(std::int64_t jobs) {
    ShareClient worker = member("a");
    for (std::int64_t job = 0; job < jobs; ++job) {
      ASSERT_EQ(worker.get(worker.fetch(1, 1'000)), delivered(job, job));
      ASSERT_EQ(worker.acknowledge(job == 0 ? kReject : kAccept, job, job), ErrorCode::kNone);
    }
  }
  // Another program takes so much of a disk of a fixed size that the broker has this room.
  void fill_disk(std::size_t i, DiskRoom room) {
    constexpr std::uint64_t kDiskBytes = 32u << 20;
    sim::SimDisk& disk = world.node(i).disk();
    disk.set_capacity(kDiskBytes);
    const DiskFloors floors = DiskFloors::of(kDiskBytes, 1, world.options_of(i).node);
    const std::uint64_t free_bytes = room == DiskRoom::kLittle    ? floors.little_bytes - 1'000
                                     : room == DiskRoom::kReserve ? floors.reserve_bytes * 4 / 5
                                                                  : floors.none_bytes() / 2;
    const auto file = disk.open("/data/other", env::OpenMode::kCreate);
    // The write-ahead log gives some room back when the disk is nearly full. While it does, it may take the
    // broker below the next floor, which the broker leaves only with an eighth of the reserve more.
    for (const std::uint64_t more : {std::uint64_t{0}, floors.reserve_bytes / 8, std::uint64_t{0}}) {
      const std::uint64_t used = disk.bytes_used() - (*file)->size().value();
      ASSERT_TRUE((*file)->truncate(kDiskBytes - used - free_bytes - more));
      run(5);
    }
    ASSERT_EQ(room_of(i), room);
  }
  void fill_disks(DiskRoom room) {
    for (std::size_t i = 0; i < world.size(); ++i) fill_disk(i, room);
  }
  DiskRoom room_of(std::size_t i) { return world.broker(i).disk_watch().room(); }
  bool all_have_room() {
    return world.wait([&] { return std::max({room_of(0), room_of(1), room_of(2)}) == DiskRoom::kEnough; });
  }
  Offset moved() {
    EXPECT_TRUE(world.wait_leader("dlq.out", 0));
    return world.host(*world.leader("dlq.out", 0), "dlq.out", 0)->partition().high_watermark();
  }
  void expect_freed_by_work(DiskRoom room) {
    make_queue();
    send_jobs();
    fill_disks(room);
    EXPECT_EQ(try_send(batch_of({"v"})), ErrorCode::kNotEnoughReplicas);
    work(kJobs);
    EXPECT_TRUE(all_have_room());
    EXPECT_TRUE(world.wait([&] { return moved() == Offset(1); }));
  }
};

TEST_F(FullDiskTest, ARejectedJobDoesNotKeepTheDisksFull) {
  expect_freed_by_work(DiskRoom::kLittle);
}

TEST_F(FullDiskTest, ARejectedJobMayUseTheReserve) {
  expect_freed_by_work(DiskRoom::kReserve);
}

TEST_F(FullDiskTest, NoMoveUsesTheLastPartOfTheReserve) {
  send_jobs();
  fill_disks(DiskRoom::kNone);
  work(kJobs);
  configure({{"retention.bytes", "0"}});  // a queue would free its finished jobs without the move
  run(10);
  EXPECT_EQ(moved(), Offset(0));
}

// Without retention.unfinished no segment is held, so only the move frees the records behind the letter.
TEST_F(FullDiskTest, ARejectedJobThatHoldsBackRetentionUsesTheReserve) {
  send_jobs();
  fill_disks(DiskRoom::kReserve);
  work(kJobs);
  configure({{"retention.bytes", "0"}});
  EXPECT_TRUE(all_have_room());
  EXPECT_EQ(moved(), Offset(1));
}

TEST_F(FullDiskTest, ALetterThatFreesNothingWaitsUntilItDoes) {
  send_jobs();
  fill_disks(DiskRoom::kReserve);
  work(kJobs);
  run(10);
  EXPECT_EQ(moved(), Offset(0));
  make_queue();
  EXPECT_TRUE(all_have_room());
  EXPECT_TRUE(world.wait([&] { return moved() == Offset(1); }));
}

TEST_F(FullDiskTest, DueRecordsUseTheReserveOnlyIfTheyHoldBackRetention) {
  configure({{"delivery.topic", "dlq.out"}});
  NewRecord delayed(sim::SimClock::kWallStartMs + world.sim().now_us() / 1000, std::nullopt,
                    as_bytes("later"));
  delayed.add({"x-opt-delivery-delay", as_bytes("60000")});
  ASSERT_EQ(try_send(batch_from({&delayed, 1})), ErrorCode::kNone);
  send_jobs();
  ASSERT_TRUE(world.wait([&] { return moved() == Offset(kJobs); }));
  fill_disks(DiskRoom::kReserve);
  run(60);
  EXPECT_EQ(moved(), Offset(kJobs));
  configure({{"retention.bytes", "0"}});
  EXPECT_TRUE(all_have_room());
  EXPECT_TRUE(world.wait([&] { return moved() == Offset(kJobs + 1); }));
}

// The marker is a record. Every acknowledgement and deletion of the partition stands behind it.
TEST_F(FullDiskTest, TheEndOfATransactionBlocksNoLog) {
  using enum TransactionEvent::Kind;
  const auto tell = [&](TransactionEvent::Kind kind) {
    const auto is_told = std::make_shared<bool>(false);
    world.host(leader(), "t", 0)
        ->tell({.kind = kind, .producer = ProducerId(7), .number = 1},
               [is_told](bool told) { *is_told = told; });
    return world.wait([&] { return *is_told; });
  };
  ASSERT_TRUE(tell(kBegin));
  fill_disks(DiskRoom::kNone);
  EXPECT_TRUE(tell(kAbort));
}

// It takes no more records, so it never sees the acknowledgements behind them.
TEST_F(FullDiskTest, AFullFollowerDropsWhatTheOthersHaveFinished) {
  make_queue();
  send_jobs();
  const std::size_t follower = other_than(leader());
  fill_disk(follower, DiskRoom::kReserve);
  send_jobs();
  work(2 * kJobs);
  EXPECT_TRUE(all_have_room());
  EXPECT_TRUE(world.wait(
      [&] { return world.host(follower, "t", 0)->partition().high_watermark() == Offset(2 * kJobs); }));
}

TEST_F(FullDiskTest, AFollowerThatCatchesUpDoesNotFillItsDisk) {
  const std::size_t follower = other_than(leader());
  fill_disk(follower, DiskRoom::kReserve);
  for (int round = 0; round < 4; ++round) send_jobs();
  sim::SimDisk& disk = world.node(follower).disk();
  disk.set_sync_delay_us(kSecond, kSecond);  // all that the leader sends arrives during one flush
  const DiskFloors floors = world.broker(follower).disk_watch().floors();
  const auto other = disk.open("/data/other", env::OpenMode::kWrite);
  ASSERT_TRUE((*other)->truncate((*other)->size().value() - 2 * floors.reserve_bytes));
  const storage::Store& store = *world.broker(follower).node().shard(0).parts().store;
  EXPECT_FALSE(world.wait([&] { return store.waits_for_room(); }, 10 * kSecond));
  EXPECT_GT(world.host(follower, "t", 0)->replica()->next_offset(), Offset(0));

  disk.set_sync_delay_us(1'000, 1'000);
  ASSERT_TRUE((*other)->truncate(0));
  EXPECT_TRUE(world.wait(
      [&] { return world.host(follower, "t", 0)->replica()->next_offset() == Offset(4 * kJobs); }));
}

TEST_F(FullDiskTest, CommandsPushOutFinishedRecordsOnlyWhileTheDiskIsFull) {
  configure({{"retention.bytes", "100000"}});
  const multiraft::Proposal command{.kind = EntryKind::kCommand,
                                    .payload = partition::encode(share::Change{
                                        std::string(1000, 'x'), share::Change::Kind::kForget, {}, {}, {}})};
  for (int i = 0; i < 20; ++i) {
    produce(1);
    ASSERT_TRUE(world.host(leader(), "t", 0)->replica()->propose(std::vector(250, command)));
  }
  work(15);
  run(10);
  EXPECT_EQ(world.host(0, "t", 0)->log_start(), Offset(0));
  EXPECT_GT(world.host(0, "t", 0)->replica()->size_bytes(), 5'000'000u);

  for (std::size_t i = 0; i < world.size(); ++i)
    world.node(i).disk().set_capacity(world.node(i).disk().bytes_used() + 250'000);
  run(20);
  EXPECT_TRUE(all_have_room());
  for (std::size_t i = 0; i < world.size(); ++i)
    EXPECT_THAT(world.host(i, "t", 0)->log_start().value, testing::AllOf(testing::Ge(10), testing::Le(15)));
}

}  // namespace
}  // namespace kontiki::broker
