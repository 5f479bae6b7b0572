// A member behind the start of a log with held segments gets every needed entry with its snapshot.
#include "multiraft/shard_parts.h"
#include "unit/multiraft/world.h"
#include "unit/storage/offset_sieve.h"

#include <gtest/gtest.h>

#include <memory>
#include <set>
#include <string>

namespace kontiki::multiraft::test {
namespace {

class HeldTransferTest : public testing::Test {
 protected:
  static constexpr std::int64_t kJobs = 900;

  HeldTransferTest() {
    storage::Options& options = world.base_options.storage;
    options.wal_file_bytes = 32u << 10;
    options.wal_bytes_max = 64u << 10;
    options.segment_bytes = 16u << 10;
    options.kept_payload_bytes_min = 2048;
    options.retention_rest_ms = 1000;
    world.base_options.snapshot_piece_bytes = 1000;
    for (std::int64_t offset = 0; offset < kJobs; offset += 7) filter->needed.insert(offset);
    world.holds = storage::Holding{.filter = filter, .takes_more = true, .keeps_unfinished = true};
    world.start_all({kLog});
    leader = world.wait_for_leader(kLog);
    away = leader == 7 ? 11 : 7;
    for (const int id : world.ids()) replica(id).set_retention({.bytes = 0});
    send(kJobs / 3);
    world.power_off(away);
    send(kJobs);
    world.simulation.run_for(5'000'000);
    EXPECT_GT(replica(leader).log_start().next_offset, Offset(kJobs * 3 / 4));
  }
  // Every other one is large enough for a kept file.
  static std::string job(std::int64_t offset) {
    return std::to_string(offset) + std::string(offset % 2 == 0 ? 4000 : 100, 'j');
  }
  Replica& replica(int id) { return *world.host(id).replicas.at(kLog); }
  storage::Store& store(int id) {
    Node& node = *world.host(id).node;
    return *node.shard(node.shard_of(kLog)).parts().store;
  }
  void send(std::int64_t end) {
    while (replica(leader).next_offset().value < end) {
      ASSERT_TRUE(world.propose(leader, kLog, job(replica(leader).next_offset().value)));
      world.simulation.run_for(5'000);
    }
  }
  void run_until_fetched(std::uint64_t index) {
    ASSERT_TRUE(
        world.simulation.run_until([&] { return store(away).fetched_to(kLog) > Index(index); }, 10'000'000));
    ASSERT_LT(replica(away).log_start().index, Index(index));
  }
  void expect_filled(std::int64_t within_us = 15'000'000) {
    ASSERT_TRUE(world.simulation.run_until(
        [&] { return replica(away).next_offset() == Offset(kJobs) && !replica(away).core().in_doubt(); },
        within_us));
    ASSERT_TRUE(world.wait_for_count(kLog, kJobs));
    world.expect_same_everywhere(kLog);
    world.simulation.run_for(100'000);
    world.power_off(away);
    world.restart(away);
    EXPECT_EQ(world.host(away).machines.at(kLog)->start.next_offset, Offset(0));
    std::set<std::int64_t> missing(filter->needed.begin(),
                                   filter->needed.lower_bound(replica(away).log_start().next_offset.value));
    EXPECT_GT(missing.size(), 90u);
    for (Offset at(0); at < replica(away).log_start().next_offset;) {
      const auto found = replica(away).read_held_records(at, 1u << 20);
      ASSERT_TRUE(found) << found.error().message;
      for (const Entry& entry : found->entries) {
        EXPECT_EQ(entry.payload.text(), job(entry.header.base_offset.value));
        missing.erase(entry.header.base_offset.value);
      }
      at = found->end;
    }
    EXPECT_EQ(missing, std::set<std::int64_t>());
  }

  std::shared_ptr<storage::OffsetSieve> filter = std::make_shared<storage::OffsetSieve>();
  World world{3};
  int leader = 0;
  int away = 0;
};

TEST_F(HeldTransferTest, AFollowerThatWasAwayGetsWhatItLacks) {
  world.restart(away);
  expect_filled(3'000'000);
}

TEST_F(HeldTransferTest, AnEmptyFollowerGetsAllFromAColdDisk) {
  world.machine_of(away).disk().wipe();
  world.machine_of(leader).disk().set_cold(1, 2);
  world.restart(away);
  expect_filled(3'000'000);
}

TEST_F(HeldTransferTest, AFetchGoesOnAfterAPowerLoss) {
  world.restart(away);
  run_until_fetched(600);
  world.power_off(away);
  world.restart(away);
  EXPECT_GT(store(away).fetched_to(kLog), Index(450));
  expect_filled();
}

TEST_F(HeldTransferTest, AFetchGoesOnWithAnotherLeader) {
  world.restart(away);
  run_until_fetched(500);
  world.crash(leader);
  expect_filled();
}

TEST_F(HeldTransferTest, AFetchGoesOnWhenConnectionsBreak) {
  world.restart(away);
  for (const std::uint64_t index : {400u, 500u, 600u}) {
    run_until_fetched(index);
    world.simulation.network().break_connections(World::name(world.wait_for_leader(kLog)), World::name(away));
  }
  expect_filled();
}

TEST_F(HeldTransferTest, AFullFollowerCleansItsOwnSegmentsBeforeItFetches) {
  world.restart(away);
  replica(away).set_retention({.bytes = 0});
  world.host(away).node->set_room(NodeId(away), DiskRoom::kReserve);
  const std::uint64_t had = replica(away).size_bytes();
  world.simulation.run_for(8'000'000);
  EXPECT_LT(store(away).fetched_to(kLog), Index(kJobs / 2));
  EXPECT_LT(replica(away).size_bytes(), std::min<std::uint64_t>(had + 1, kJobs / 3 * 2100 / 3));
  world.host(away).node->set_room(NodeId(away), DiskRoom::kEnough);
  expect_filled(3'000'000);
}

TEST(HeldFrames, EntriesComeBackAndChangedBytesAreRefusedOrHarmless) {
  HeldEntries held{kLog, NodeId(1), NodeId(2), {Index(4), Index(90)}};
  for (const std::uint64_t index : {7u, 8u, 60u})
    held.piece.entries.push_back(
        {{.index = Index(index), .term = Term(2), .base_offset = Offset(9), .kind = EntryKind::kCommand},
         Slice::copy_of(std::string(index, 'p'))});
  ByteWriter meta;
  Pieces pieces;
  write_held_entries(meta, held, pieces);
  std::string joined;
  for (const Slice& piece : pieces.take()) joined += piece.text();
  const Slice payload = Slice::copy_of(joined);
  ByteReader whole(meta.bytes());
  EXPECT_EQ(read_held_entries(whole, payload).value().piece.entries, held.piece.entries);
  Prng prng(1);
  for (int round = 0; round < 5000; ++round) {
    std::vector<std::byte> bytes(meta.bytes().begin(),
                                 meta.bytes().end() - static_cast<std::ptrdiff_t>(prng.below(3)));
    bytes[prng.below(bytes.size())] = static_cast<std::byte>(prng.next());
    ByteReader changed(bytes);
    if (const auto read = read_held_entries(changed, payload)) {
      ASSERT_EQ(payload_bytes(read->piece.entries), payload.size());
    }
  }
}

}  // namespace
}  // namespace kontiki::multiraft::test
