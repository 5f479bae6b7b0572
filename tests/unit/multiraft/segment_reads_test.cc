// What a shard reads from segments may have to come from the device, and everything else on the shard waits
// meanwhile: so it is little at a time, however many groups there are.
#include "world.h"

#include <algorithm>
#include <cstdint>

namespace kontiki::multiraft::test {
namespace {

constexpr std::size_t kPayload = 50'000;

std::vector<LogId> replicas(std::uint64_t count) {
  std::vector<LogId> ids;
  for (std::uint64_t i = 1; i <= count; ++i) ids.emplace_back(i);
  return ids;
}

// One entry more for each group, applied on every node that runs.
void write(World& world, std::uint64_t& written) {
  for (LogId log_id : world.log_ids)
    ASSERT_TRUE(world.propose(world.leader(log_id), log_id, std::string(kPayload, 'x')));
  ++written;
  for (LogId log_id : world.log_ids) ASSERT_TRUE(world.wait_for_count(log_id, written));
}

bool has_applied(World& world, int id, std::uint64_t count) {
  return std::ranges::all_of(world.host(id).machines,
                             [&](const auto& machine) { return machine.second->count >= count; });
}

std::uint64_t bytes_read(World& world) {
  std::uint64_t bytes = 0;
  for (int id : world.ids()) bytes += world.machine_of(id).disk().counters().bytes_read;
  return bytes;
}

// Runs until `done`, one task after the other. Gives the most that one of them read from its node's disk.
std::uint64_t most_read_at_once(World& world, const std::function<bool()>& done) {
  const std::int64_t end_us = world.simulation.now_us() + 20'000'000;
  std::uint64_t most = 0;
  while (!done()) {
    const std::uint64_t before = bytes_read(world);
    if (!world.simulation.step() || world.simulation.now_us() > end_us) {
      ADD_FAILURE() << "not done in time";
      break;
    }
    most = std::max(most, bytes_read(world) - before);
  }
  return most;
}

TEST(SegmentReads, AStartAppliesTheGroupsLogsLittleByLittle) {
  World world(1, {7}, 1);
  world.start_all(replicas(50));
  for (LogId log_id : world.log_ids) world.wait_for_leader(log_id);
  std::uint64_t written = 0;
  for (int i = 0; i < 20; ++i) write(world, written);
  bool closed = false;  // which moves all of it to segments
  world.host(7).node->close([&] { closed = true; });
  ASSERT_TRUE(world.simulation.run_until([&] { return closed; }, 1'000'000));
  world.crash(7);
  world.restart(7);
  const std::uint64_t before = bytes_read(world);
  EXPECT_LE(most_read_at_once(world, [&] { return has_applied(world, 7, written); }), 5u << 20);
  EXPECT_GE(bytes_read(world) - before, 50 * written * kPayload);
}

TEST(SegmentReads, AStartAppliesAFewTimesWhatTheWriteAheadLogMayHold) {
  World world(2, {7}, 1);
  world.base_options.storage.wal_file_bytes = 512u << 10;
  world.base_options.storage.wal_bytes_max = 2u << 20;
  world.start_all(replicas(20));
  for (LogId log_id : world.log_ids) world.wait_for_leader(log_id);
  std::uint64_t written = 0;
  for (int i = 0; i < 20; ++i) {
    write(world, written);
    world.simulation.run_for(1'000'000);
  }
  world.simulation.run_for(3'000'000);
  const std::uint64_t renames = world.machine_of(7).disk().counters().renames;
  world.simulation.run_for(10'000'000);
  EXPECT_EQ(world.machine_of(7).disk().counters().renames, renames) << "an idle group saves its state";

  world.crash(7);
  world.restart(7);
  ASSERT_TRUE(world.simulation.run_until([&] { return has_applied(world, 7, written); }, 10'000'000));
  std::uint64_t applied_bytes = 0;
  for (const auto& [log_id, machine] : world.host(7).machines)
    applied_bytes += machine->applied_texts.size() * kPayload;
  EXPECT_LE(applied_bytes, 4 * world.base_options.storage.wal_bytes_max);
}

TEST(SegmentReads, ManyGroupsWithLittleEachSaveNoStates) {
  World world(3, {7}, 1);
  world.base_options.storage.wal_file_bytes = 128u << 10;
  world.base_options.storage.wal_bytes_max = 512u << 10;
  world.start_all(replicas(40));
  for (LogId log_id : world.log_ids) world.wait_for_leader(log_id);
  std::uint64_t written = 0;
  write(world, written);
  world.simulation.run_for(5'000'000);
  for (const std::string& path : world.machine_of(7).disk().files())
    EXPECT_FALSE(path.ends_with("/snapshot")) << path;
}

TEST(SegmentReads, ANodeThatComesBackIsFedLittleByLittle) {
  World world(4, {7, 11, 42}, 1);
  world.base_options.storage.wal_file_bytes = 256u << 10;
  world.base_options.storage.wal_bytes_max = 512u << 10;
  world.base_options.storage.kept_payload_bytes_min =
      2 * kPayload;  // the disk would count the holes that are read
  world.start_all(replicas(20));
  for (LogId log_id : world.log_ids) world.wait_for_leader(log_id);
  world.crash(42);
  for (LogId log_id : world.log_ids) world.wait_for_leader(log_id);
  std::uint64_t written = 0;
  for (int i = 0; i < 16; ++i) write(world, written);
  world.simulation.run_for(3'000'000);

  world.restart(42);
  const std::int64_t began_us = world.simulation.now_us();
  EXPECT_LE(most_read_at_once(world, [&] { return has_applied(world, 42, written); }), 3u << 19);
  EXPECT_LE(world.simulation.now_us() - began_us, 1'000'000) << "it waited where it could go on";
}

}  // namespace
}  // namespace kontiki::multiraft::test
