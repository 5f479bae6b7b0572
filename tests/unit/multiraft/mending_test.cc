// Replicas fetch their damaged entries from each other, and keep their votes meanwhile. docs/design/repair.md has the
// reasons.
#include "multiraft/repair/entry_fetcher.h"
#include "storage/segments/segment_format.h"
#include "unit/multiraft/world.h"

#include <gmock/gmock.h>

namespace kontiki::multiraft::test {
namespace {

using testing::HasSubstr;

class MendingOfReplicas : public testing::Test {
 protected:
  explicit MendingOfReplicas(std::vector<int> ids = {7, 11, 42}) : world(33, std::move(ids)) {}

  void SetUp() override {
    world.base_options.storage.wal_file_bytes = 8U << 10;
    world.base_options.storage.wal_bytes_max = 16U << 10;
    world.start_all({kLog});
    write(120);
    for (const int id : world.ids()) scrub(id);
  }
  static std::string text_of(std::uint64_t offset) {
    return fmt::format("<{}>{}", offset, std::string(300, 'a'));
  }
  void write(int count) {
    const int leader = world.wait_for_leader(kLog);
    for (int i = 0; i < count; ++i) {
      ASSERT_TRUE(world.propose(leader, kLog, text_of(written++)));
      ASSERT_TRUE(world.wait_for_count(kLog, written));
    }
    world.simulation.run_for(3'000'000);
  }
  Shard& shard(int id) { return world.host(id).node->shard(kLog.value % 2); }
  Replica& replica(int id) { return *world.host(id).replicas.at(kLog); }
  void scrub(int id, std::int64_t scrub_ms = 5'000) {
    shard(id).entry_fetcher().set_scrub({.period_ms = scrub_ms, .bytes_per_second_max = 1 << 30});
  }
  void restart(int id) {
    world.restart(id);
    scrub(id);
  }
  // Flips a bit of each of these bytes, counted from the payload's beginning.
  void flip(int id, std::uint64_t offset, int from = 10, int to = 11) {
    sim::SimDisk& disk = world.machine_of(id).disk();
    for (const std::string& path : disk.files()) {
      const auto at =
          path.ends_with(".seg") ? disk.contents(path)->text().find(text_of(offset)) : std::string::npos;
      if (at == std::string::npos) continue;
      for (int byte = from; byte < to; ++byte) disk.flip_bit(path, at + static_cast<std::size_t>(byte), 5);
      return;
    }
    ADD_FAILURE() << "offset " << offset << " is in no segment of node " << id;
  }
  bool reads(int id, std::uint64_t offset) {
    const auto read = replica(id).read_from_offset(Offset(static_cast<std::int64_t>(offset)), 1);
    return read && !read->empty() && read->front().payload.text() == text_of(offset);
  }
  std::string finding(int id, FindingKind kind) {
    const auto& all = shard(id).findings().all();
    const auto found = all.find({kind, NodeId(id), kLog});
    return found == all.end() ? "" : found->second.text + ". " + found->second.advice;
  }
  // True if a replica was in doubt meanwhile.
  bool run_seconds(int seconds) {
    bool was_in_doubt = false;
    for (int tenths = 0; tenths < 10 * seconds; ++tenths) {
      for (const auto& [id, host] : world.hosts)
        was_in_doubt |= replica(id).core().in_doubt() || replica(id).state.damaged;
      world.simulation.run_for(100'000);
    }
    return was_in_doubt;
  }
  void expect_whole() {
    for (const int id : world.ids()) {
      EXPECT_EQ(shard(id).entry_fetcher().counts().pending, 0U) << id;
      EXPECT_EQ(finding(id, FindingKind::kDamagedCopy), "") << id;
      for (std::uint64_t offset = 0; offset < written; ++offset)
        ASSERT_TRUE(reads(id, offset)) << id << " " << offset;
    }
    write(3);
    world.expect_same_everywhere(kLog);
  }
  int follower() { return world.wait_for_leader(kLog) == 7 ? 11 : 7; }

  World world;
  std::uint64_t written = 0;
};

TEST_F(MendingOfReplicas, ALeaderKeepsItsLeadAndFetchesOneEntry) {
  const int leader = world.wait_for_leader(kLog);
  const Term term = replica(leader).term();
  flip(leader, 20);
  EXPECT_FALSE(reads(leader, 20));
  EXPECT_FALSE(run_seconds(1));
  EXPECT_EQ(world.leader(kLog), leader);
  EXPECT_EQ(replica(leader).term(), term);
  EXPECT_EQ(shard(leader).entry_fetcher().counts().fetched_bytes, text_of(20).size());
  expect_whole();
}

TEST_F(MendingOfReplicas, ThreeCopiesWithDamagedNeighboursAllBecomeWhole) {
  for (const auto& [id, offset] : {std::pair(7, 20U), {7, 21U}, {11, 21U}, {11, 22U}, {42, 22U}, {42, 20U}})
    flip(id, offset);
  EXPECT_FALSE(run_seconds(12));
  expect_whole();
}

TEST_F(MendingOfReplicas, ThreeCopiesWithDestroyedHeadersAllBecomeWhole) {
  for (const auto& [id, offset] : {std::pair(7, 20U), {11, 21U}, {42, 22U}})
    flip(id, offset, -static_cast<int>(storage::kSegmentEntryBytes), 0);
  EXPECT_FALSE(run_seconds(15));
  expect_whole();
}

TEST_F(MendingOfReplicas, AllStartWithDamageAndKeepTheirVotes) {
  for (const int id : world.ids()) world.power_off(id);
  for (const auto& [id, offset] : {std::pair(7, 20U), {11, 21U}, {42, 22U}}) flip(id, offset);
  for (const int id : world.ids()) restart(id);
  EXPECT_FALSE(run_seconds(5));
  expect_whole();
}

TEST_F(MendingOfReplicas, AnEntryIsNotLostWhileItsLastCopyIsAway) {
  const int away = follower();
  world.crash(away);
  for (const auto& [id, host] : world.hosts) flip(id, 20);
  EXPECT_FALSE(run_seconds(40));
  for (const auto& [id, host] : world.hosts) {
    EXPECT_THAT(finding(id, FindingKind::kDamagedCopy), HasSubstr("at offset 20."));
    EXPECT_EQ(finding(id, FindingKind::kLostOffsets), "");
    EXPECT_TRUE(reads(id, 21));
  }
  restart(away);
  EXPECT_FALSE(run_seconds(12));
  expect_whole();
}

TEST_F(MendingOfReplicas, AnEntryWithoutASoundCopyIsNamedAndTheRestIsServed) {
  for (const int id : world.ids()) flip(id, 20);
  EXPECT_FALSE(run_seconds(35));
  write(3);
  for (const int id : world.ids()) {
    EXPECT_THAT(finding(id, FindingKind::kLostOffsets),
                testing::AllOf(HasSubstr("offset 20."), HasSubstr("kontiki recover")));
    for (std::uint64_t offset = 0; offset < written; ++offset)
      EXPECT_EQ(reads(id, offset), offset != 20) << offset;
  }
  // The snapshot spares the next start the lost entry.
  for (const int id : world.ids()) world.power_off(id);
  for (const int id : world.ids()) restart(id);
  write(3);
}

TEST_F(MendingOfReplicas, AnotherVersionOfACompactedEntryMeansARefill) {
  const int victim = follower();
  world.change_copies = [](int, CopiesAnswer& answer) {
    answer.compacts = true;
    for (Entry& entry : answer.entries) entry.payload = Slice::copy_of("with a deleted key");
  };
  flip(victim, 20);
  EXPECT_TRUE(run_seconds(40));
  expect_whole();
}

TEST_F(MendingOfReplicas, ALeaderThatNeedsARefillHandsItsLeadOver) {
  const int leader = world.wait_for_leader(kLog);
  world.change_copies = [](int, CopiesAnswer& answer) {
    answer.compacts = true;
    for (Entry& entry : answer.entries) entry.payload = Slice::copy_of("another version");
  };
  flip(leader, 20);
  EXPECT_TRUE(run_seconds(40));
  EXPECT_NE(world.leader(kLog), leader);
  expect_whole();
}

// The refill would need the entry of which only the refilled replica has a sound copy.
TEST_F(MendingOfReplicas, NoReplicaIsRefilledBeforeAnotherOneHasProvedToBeWhole) {
  const int victim = follower();
  world.change_copies = [](int, CopiesAnswer& answer) {
    answer.compacts = true;
    for (Entry& entry : answer.entries) entry.payload = Slice::copy_of("another version");
  };
  for (const int id : world.ids()) {
    if (id != victim) scrub(id, 0);
    flip(id, id == victim ? 20 : 60);
  }
  EXPECT_FALSE(run_seconds(60));
  EXPECT_TRUE(reads(victim, 60));
}

TEST_F(MendingOfReplicas, ADamagedSnapshotIsWrittenAnew) {
  const int victim = follower();
  replica(victim).set_segment_bytes(8 << 10);
  replica(victim).set_retention({.bytes = 16 << 10, .time_ms = -1});
  write(200);
  ASSERT_GT(replica(victim).log_start().index, Index(0));
  ASSERT_TRUE(world.machine_of(victim).disk().flip_bit("/data/shard-1/groups/5/snapshot", 70, 3));
  run_seconds(12);
  world.power_off(victim);
  restart(victim);
  EXPECT_FALSE(run_seconds(2));
}

}  // namespace
}  // namespace kontiki::multiraft::test
