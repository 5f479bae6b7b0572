// A broker that comes back with an old copy of its data folder has forgotten what it acknowledged since, and
// is stopped before that can cost a message.

#include "broker/cluster/folder_age.h"

#include "sim/cluster/process_exit.h"
#include "sim/disk_copy.h"
#include "unit/broker/world.h"

#include <optional>
#include <utility>

namespace kontiki::broker {
namespace {

class OldCopy : public testing::Test {
 protected:
  explicit OldCopy(World::Options options = {.nodes = 3, .shards = 2}) : world(std::move(options)) {}
  void SetUp() override { world.create_topic("t", 1, 3); }

  void write_for(std::int64_t seconds) {
    for (std::int64_t i = 0; i < seconds; i += 10) {
      ASSERT_TRUE(world.wait_leader("t", 0));
      TestClient client = world.client(*world.leader("t", 0));
      EXPECT_EQ(only(client.call(produce_of("t", 0, batch_of({"v"})), 9)).error_code,
                kafka::ErrorCode::kNone);
      world.sim().run_for(10 * kSecond);
    }
  }
  // Why a broker has ended itself within half a minute, if one has.
  std::optional<std::string> exit_of(std::size_t i) {
    const sim::FatalThrows fatal;
    try {
      world.sim().run_for(30 * kSecond);
    } catch (const sim::ProcessExit& exit) {
      EXPECT_EQ(exit.reason, Reason::kDataMismatch);
      world.crash(i);
      return exit.message;
    }
    return std::nullopt;
  }

  World world;
};

TEST_F(OldCopy, IsRefusedAndMayBeAccepted) {
  write_for(130);
  const sim::DiskCopy old = sim::copy_of(world.node(1).disk());
  write_for(130);
  ASSERT_TRUE(world.stop(1));
  const sim::DiskCopy newest = sim::copy_of(world.node(1).disk());
  write_for(20);

  sim::put_back(world.node(1).disk(), old);
  world.start(1);
  const auto why = exit_of(1);
  ASSERT_TRUE(why);
  EXPECT_NE(why->find("is an old copy"), std::string::npos) << *why;
  EXPECT_EQ(world.host(1, "t", 0), nullptr) << "it must not have taken part";

  sim::put_back(world.node(1).disk(), newest);
  world.start(1);
  EXPECT_EQ(exit_of(1), std::nullopt) << "it has forgotten nothing";
  EXPECT_NE(world.host(1, "t", 0), nullptr);

  ASSERT_TRUE(world.stop(1));
  sim::put_back(world.node(1).disk(), old);
  world.accept_old_copies();
  world.start(1);
  EXPECT_EQ(exit_of(1), std::nullopt);
  EXPECT_NE(world.host(1, "t", 0), nullptr);
}

TEST_F(OldCopy, IsRememberedByBrokersThatWereRestartedSince) {
  write_for(130);
  const sim::DiskCopy old = sim::copy_of(world.node(2).disk());
  write_for(190);
  for (std::size_t i = 0; i < world.size(); ++i) world.crash(i);
  sim::put_back(world.node(2).disk(), old);
  for (std::size_t i = 0; i < world.size(); ++i) world.start(i);
  EXPECT_TRUE(exit_of(2));
}

// As when a newer version does not please, and what was saved before it is put back at once.
TEST_F(OldCopy, IsRefusedHoweverShortTheRunSince) {
  write_for(10);
  ASSERT_TRUE(world.stop(1));
  const sim::DiskCopy saved = sim::copy_of(world.node(1).disk());
  world.start(1);
  ASSERT_TRUE(world.wait([this] { return world.host(1, "t", 0) != nullptr; }));
  for (const std::size_t i : {0, 1, 2}) world.crash(i);
  sim::put_back(world.node(1).disk(), saved);
  world.start(0);  // a majority, without the one that has all
  world.start(1);
  EXPECT_TRUE(exit_of(1));
  EXPECT_EQ(world.host(1, "t", 0), nullptr) << "it must not have taken part";
}

// The forgotten run and the one with the copy have reached the same number, each with another broker.
TEST_F(OldCopy, IsRefusedByWhoComesAfterItsStart) {
  write_for(10);
  ASSERT_TRUE(world.stop(1));
  const sim::DiskCopy saved = sim::copy_of(world.node(1).disk());
  const auto start_without = [&](std::size_t other) {
    world.crash(other);
    world.start(1);
    ASSERT_TRUE(world.wait([this] { return world.host(1, "t", 0) != nullptr; }));
  };
  start_without(0);
  world.crash(1);
  sim::put_back(world.node(1).disk(), saved);
  world.start(0);
  start_without(2);
  world.start(2);
  EXPECT_TRUE(exit_of(1));
}

// The others must not hear of what its folder does not say yet.
TEST_F(OldCopy, IsNoFolderWhoseAgeCouldNotBeWritten) {
  write_for(30);
  for (std::uint64_t nth = 1; nth <= 20; ++nth)
    world.node(1).disk().fail_nth(sim::DiskOp::kSync, nth, env::DiskError::kIo, "/data/age");
  write_for(80);
  world.node(1).disk().clear_faults();
  world.crash(1);
  world.start(1);
  EXPECT_EQ(exit_of(1), std::nullopt);
}

// Also twice, and with a clock that goes back.
TEST_F(OldCopy, IsNoFolderWhoseAgeIsDamaged) {
  for (int i = 0; i < 2; ++i) {
    write_for(130);
    ASSERT_TRUE(world.stop(1));
    ASSERT_TRUE(world.node(1).disk().flip_bit("/data/age", 30, 1));
    world.node(1).clock().jump_wall_ms(-100'000);
    world.start(1);
    EXPECT_EQ(exit_of(1), std::nullopt);
  }
}

// The folder that took another one's place makes that one an old copy.
TEST_F(OldCopy, IsAlsoAFolderThatWasReplaced) {
  write_for(70);
  ASSERT_TRUE(world.stop(0));
  const sim::DiskCopy replaced = sim::copy_of(world.node(0).disk());
  world.node(0).disk().wipe();
  world.start(0);
  ASSERT_TRUE(world.wait_ready());
  write_for(70);
  ASSERT_TRUE(world.stop(0));
  sim::put_back(world.node(0).disk(), replaced);
  world.start(0);
  EXPECT_TRUE(exit_of(0));
}

// It is a majority by itself, and has decided before it meets those who have joined it since.
class OldCopyOfALoneSeed : public OldCopy {
 protected:
  OldCopyOfALoneSeed() : OldCopy({.nodes = 3, .seeds = 1}) {
    for (const std::size_t joined : {1, 2}) world.crash(joined);
    EXPECT_TRUE(world.wait_ready());
    alone = sim::copy_of(world.node(0).disk());
    for (const std::size_t joined : {1, 2}) world.start(joined);
    EXPECT_TRUE(world.wait_ready());
  }
  sim::DiskCopy alone;
};

TEST_F(OldCopyOfALoneSeed, IsRefused) {
  write_for(190);
  world.crash(0);
  sim::put_back(world.node(0).disk(), alone);
  world.start(0);
  EXPECT_TRUE(exit_of(0));
  write_for(10);
}

TEST_F(OldCopyOfALoneSeed, IsRefusedByThoseWhoComeLater) {
  write_for(190);
  for (std::size_t i = 0; i < world.size(); ++i) world.crash(i);
  sim::put_back(world.node(0).disk(), alone);
  world.start(0);
  ASSERT_TRUE(world.wait([this] { return world.broker(0).ready(); }));
  for (const std::size_t joined : {1, 2}) world.start(joined);
  EXPECT_TRUE(exit_of(0));
  ASSERT_TRUE(world.wait_ready());
  write_for(10);
}

TEST(FolderAge, DamageInItsFileIsFound) {
  Prng prng(1);
  FolderAge::State state{.folder = Uuid::random(prng), .own = 7};
  for (int i = 0; i < 5; ++i) state.others[NodeId(i / 2)].push_back({Uuid::random(prng), prng.next()});
  const Slice bytes = FolderAge::encode(state);
  EXPECT_EQ(FolderAge::decode(bytes.bytes()), state);
  for (std::size_t i = 0; i < bytes.size(); ++i) {
    EXPECT_FALSE(FolderAge::decode(bytes.bytes().first(i)));
    const Slice flipped = Slice::copy_of(bytes.bytes());
    flipped.writable()[i] ^= std::byte{4};
    EXPECT_FALSE(FolderAge::decode(flipped.bytes()));
  }
}

}  // namespace
}  // namespace kontiki::broker
