// What a newer program wrote is not damaged: the older one says so and ends, and the newer one finds it as it
// was.

#include "base/bytes_io.h"
#include "base/crc32c.h"
#include "multiraft/configuration_codec.h"
#include "sim/cluster/process_exit.h"
#include "storage/snapshots.h"
#include "world.h"

#include <gmock/gmock.h>

namespace kontiki::broker {
namespace {

using testing::HasSubstr;
using testing::IsSupersetOf;

const std::string kGroups = "/data/shard-0/groups/";

// Gives the state in a snapshot file a later version.
void make_newer(sim::SimDisk& disk, const std::string& path) {
  const auto file = disk.contents(path);
  ASSERT_TRUE(file) << path;
  auto header = storage::decode_snapshot_header(file->bytes());
  auto saved = multiraft::decode_saved_state(file->sub(storage::kSnapshotHeaderBytes));
  ASSERT_TRUE(header && saved);
  std::vector<std::byte> state(saved->state.bytes().begin(), saved->state.bytes().end() - 4);
  state.at(4) = std::byte{99};  // behind the magic
  ByteWriter newer;
  newer.raw(state);
  newer.fixed(crc32c(state));
  saved->state = newer.take();
  const Slice content = multiraft::encode_saved_state(*saved);
  header->crc = crc32c(content.bytes());
  const std::vector<Slice> pieces{storage::encode_snapshot_header(*header), content};
  ASSERT_TRUE((*disk.open(path, env::OpenMode::kWrite))->write(0, pieces));
}

class NewerState : public testing::Test {
 protected:
  // The beginning of both logs goes, and stands in a snapshot.
  NewerState() {
    for (int i = 0; i < 100; ++i) world.create_topic(std::string(200, 'x') + std::to_string(i), 1, 1);
    world.create_topic("t", 1, 1, {{"segment.bytes", "65536"}, {"retention.bytes", "100000"}});
    partition = world.group("t", 0);
    TestClient client = world.client(0);
    for (int i = 0; i < 20; ++i) client.call(produce_of("t", 0, batch_of({std::string(30'000, 'x')})), 9);
    world.sim().run_for(60 * kSecond);
    EXPECT_TRUE(world.stop(0));
  }
  std::vector<std::string> files_of(LogId log_id) {
    const std::string folder = kGroups + std::to_string(log_id.value) + "/";
    std::vector<std::string> paths = world.node(0).disk().files();
    std::erase_if(paths, [&](const std::string& path) { return !path.starts_with(folder); });
    return paths;
  }
  void expect_kept_for_the_newer_program(LogId log_id) {
    ASSERT_NO_FATAL_FAILURE(
        make_newer(world.node(0).disk(), kGroups + std::to_string(log_id.value) + "/snapshot"));
    const auto before = files_of(log_id);
    for (int start = 0; start < 2; ++start) {
      Problem problem{};
      try {
        if (const auto started = world.try_start(0); !started) problem = started.error();
        world.sim().run_for(5 * kSecond);
      } catch (const sim::ProcessExit& exit) {
        problem = {exit.reason, exit.message};
      }
      if (world.runs(0)) world.crash(0);
      EXPECT_EQ(problem.reason, Reason::kDataMismatch) << problem.message;
      EXPECT_THAT(problem.message, HasSubstr("newer"));
      EXPECT_THAT(files_of(log_id), IsSupersetOf(before));
    }
  }

  const sim::FatalThrows fatal_throws;
  World world{{.nodes = 1, .small_wal = true}};
  LogId partition;
};

TEST_F(NewerState, OfTheMetadataEndsTheBroker) {
  expect_kept_for_the_newer_program(kMetadataLog);
}

TEST_F(NewerState, OfAPartitionEndsTheBroker) {
  expect_kept_for_the_newer_program(partition);
}

}  // namespace
}  // namespace kontiki::broker
