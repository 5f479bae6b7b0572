// A recovery keeps every message of which the named folders have a sound copy.
#include "sim/disk_copy.h"
#include "support/pinned_bytes.h"
#include "unit/recovery/disaster.h"

#include <fmt/format.h>

namespace kontiki::recovery {
namespace {

// The messages <0> to <3> are of one term, and <4> to <7> of a later one. Broker 2 is lost.
class TwoTerms : public testing::Test, protected Disaster {
 protected:
  TwoTerms() : Disaster({.nodes = 3, .shards = 1, .seed = 4}) {
    world.create_topic("t", 1, 3);
    log_id = world.group("t", 0);
    for (int term = 0; term < 2; ++term) {
      for (std::size_t node = 0; node < 3 && term > 0; ++node) world.start(node);
      world.sim().run_for(5 * kSecond);
      for (int i = 0; i < 4; ++i) {
        produce("t", 0, fmt::format("<{}>", 4 * term + i));
        world.sim().run_for(2 * kSecond);
      }
      for (std::size_t node = 0; node < 3; ++node) world.crash(node);
    }
  }
  // Each folder loses the messages of its digits. Returns the messages after a recovery.
  Messages after_losing(const std::vector<std::string>& losses) {
    sim::DiskCopy all;
    std::vector<std::string> dirs;
    for (std::size_t node = 0; node < losses.size(); ++node) {
      for (const char digit : losses[node]) flip(node, ".wal", fmt::format("<{}>", digit));
      for (const auto& [path, bytes] : sim::copy_of(world.node(node).disk()))
        all[fmt::format("/{}{}", node, path)] = bytes;
      dirs.push_back(fmt::format("/{}/data", node));
    }
    sim::SimDisk& disk = world.node(2).disk();
    sim::put_back(disk, all);
    EXPECT_TRUE(
        carry_out(disk, dirs, prepare(disk, dirs, {.abandons = true, .skipped_offsets = 1000}).value()));
    for (std::size_t node = 0; node < losses.size(); ++node) {
      sim::DiskCopy own;
      for (const auto& [path, bytes] : sim::copy_of(disk))
        if (path.starts_with(dirs[node])) own[path.substr(2)] = bytes;
      sim::put_back(world.node(node).disk(), own);
      world.start(node);
    }
    return read("t", 0);
  }
  LogId log_id;
};

TEST_F(TwoTerms, HolesInTheOlderTermCostNoMessageAndNoOffset) {
  const Messages got = after_losing({"1", "2"});
  ASSERT_EQ(got.size(), 8U);
  EXPECT_EQ(got.back().first, 7);
}

TEST_F(TwoTerms, AHoleDirectlyBeforeTheNewerTermIsFilled) {
  EXPECT_EQ(after_losing({"3", "45"}).size(), 8U);
}

TEST_F(TwoTerms, EntriesWithoutAProvenPlaceGetNewOffsets) {
  const Messages got = after_losing({"135"});
  ASSERT_EQ(got.size(), 5U);
  EXPECT_EQ(got.back().first, 1007);
  EXPECT_EQ(world.broker(0).shard(0).host(log_id)->partition().messages_from(Offset(0)), 5);
}

TEST_F(TwoTerms, PartitionsOutliveAllMetadata) {
  for (std::size_t node = 0; node < 2; ++node) {
    sim::SimDisk& disk = world.node(node).disk();
    auto found = storage::survey_store(disk, "/data/shard-0", 0).value();
    found.logs.erase(kMetadataLog);
    storage::FileSwap swap(disk, "/data/staged", "/data/old");
    storage::restate_store(disk, "/data/shard-0", found, swap);
    ASSERT_TRUE(swap.commit());
  }
  EXPECT_TRUE(prepare(world.node(0).disk(), folders, {})->plan.is_empty()) << "the others may have it";
  const Plan plan = recover({0, 1}, true);
  EXPECT_TRUE(plan.is_metadata_lost);
  world.sim().run_for(5 * kSecond);
  EXPECT_EQ(read(plan.forced.at(log_id).name.topic, 0).size(), 8U);
}

// A clean stop copies large messages to a segment. The write-ahead log still has them.
class DoubledEntry : public testing::Test, protected Disaster {
 protected:
  DoubledEntry() : Disaster({.nodes = 1, .shards = 1, .seed = 2}) {
    world.create_topic("t", 1, 1);
    for (int i = 0; i < 6; ++i) produce("t", 0, fmt::format("<{}>{:60000}", i, ""));
    EXPECT_TRUE(world.stop(0));
    for (const char* text : {"<2>", "<3>"}) flip(0, ".seg", text);
  }
};

TEST_F(DoubledEntry, ARecoveryTakesItFromTheWal) {
  sim::SimDisk& disk = world.node(0).disk();
  ASSERT_TRUE(carry_out(disk, folders, prepare(disk, folders, {}).value()));
  world.start(0);
  EXPECT_EQ(read("t", 0).size(), 6U);
}

TEST_F(DoubledEntry, ABrokerTakesItFromTheWal) {
  world.start(0);
  ASSERT_TRUE(world.wait_leader("t", 0));
  world.client(0).call(broker::fetch_of("t", 0, 2, 100), broker::kFetchVersion);
  world.sim().run_for(5 * kSecond);
  EXPECT_EQ(read("t", 0).size(), 6U);
}

TEST(StoredCase, KeepsItsBytes) {
  const Copy copy{.term = Term(2),
                  .start = Index(3),
                  .last = {Index(9), Term(1), Offset(8)},
                  .in_doubt = true,
                  .members = Configuration{{NodeId(1)}, {}, {NodeId(2)}, 4},
                  .lost = {{Index(5), Index(6), Offset(3), Offset(4)}},
                  .unsure_from = Offset(7),
                  .open = {{.producer = ProducerId(11), .epoch = 12, .number = 13}},
                  .state = Slice::copy_of("state")};
  Case the_case{.abandons = true,
                .skipped_offsets = 14,
                .reports = {{.broker = NodeId(1), .copies = {{LogId(15), copy}}}}};
  the_case.filled[LogId(15)] = {
      NodeId(1), {}, {entry_after(Index(4), Term(1), EntryKind::kCommand, Slice::copy_of("x"))}};
  support::PinnedBytes pinned;
  pinned.add_command(the_case, decode_case);
  pinned.check("recovery_case.txt");
}

}  // namespace
}  // namespace kontiki::recovery
