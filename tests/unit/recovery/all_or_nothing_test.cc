// A recovery succeeds, or it leaves its folders as they were: on a full disk, and with a kill at any step.
#include "multiraft/repair/settle_recovery.h"
#include "sim/disk_copy.h"
#include "unit/recovery/disaster.h"

#include <optional>

namespace kontiki::recovery {
namespace {

// Kills the process before one of the calls that may change the disk.
class KillingDisk : public env::Disk {
 public:
  struct Killed {};
  KillingDisk(env::Disk& disk, int steps) : disk_(disk), steps_left_(steps) {}

  env::DiskResult<std::unique_ptr<env::File>> open(const std::string& path, env::OpenMode mode) override {
    return (mode == env::OpenMode::kRead ? disk_ : step()).open(path, mode);
  }
  env::DiskResult<void> remove(const std::string& path) override { return step().remove(path); }
  env::DiskResult<void> remove_all(const std::string& path) override { return step().remove_all(path); }
  void empty_async(const std::string& dir) override { step().empty_async(dir); }
  env::DiskResult<void> rename(const std::string& from, const std::string& to) override {
    return step().rename(from, to);
  }
  env::DiskResult<void> make_dirs(const std::string& path) override { return step().make_dirs(path); }
  env::DiskResult<std::vector<std::string>> list(const std::string& dir) override { return disk_.list(dir); }
  env::DiskResult<void> sync_dir(const std::string& dir) override { return step().sync_dir(dir); }
  env::DiskResult<env::DiskSpace> space(const std::string& dir) override { return disk_.space(dir); }

 private:
  env::Disk& step() {
    if (steps_left_-- == 0) throw Killed{};
    return disk_;
  }

  env::Disk& disk_;
  int steps_left_;
};

// Each of three shards has a damaged partition. The parameter is the number of brokers, whose folders share a disk.
class AllOrNothing : public testing::TestWithParam<std::size_t>, protected Disaster {
 protected:
  static constexpr std::int32_t kShards = 3;

  AllOrNothing() : Disaster({.nodes = GetParam(), .shards = kShards, .seed = 3, .small_wal = true}) {
    world.create_topic("t", kShards, world.size());
    for (std::int32_t p = 0; p < kShards; ++p)
      for (const char* value : {"first", "<second>", "third"}) produce("t", p, value);
    world.sim().run_for(2 * kSecond);
    for (std::size_t node = 0; node < world.size(); ++node) {
      EXPECT_TRUE(world.stop(node));
      flip(node, ".wal", "<second>");
      const std::string machine = "/" + std::to_string(node);
      dirs.push_back(machine + "/data");
      for (const auto& [path, bytes] : sim::copy_of(world.node(node).disk())) before[machine + path] = bytes;
    }
    sim::put_back(damaged, before);
    planned = prepare(damaged, dirs, options).value();
    const auto whole = damaged.clone(1);
    EXPECT_FALSE(exit_of(*whole));
    after = sim::copy_of(*whole);
  }
  std::optional<sim::ProcessExit> exit_of(env::Disk& disk) const {
    try {
      EXPECT_TRUE(carry_out(disk, dirs, planned));
    } catch (const sim::ProcessExit& exit) {
      return exit;
    }
    return std::nullopt;
  }
  // Null if the run has no more steps.
  std::unique_ptr<sim::SimDisk> killed_after(int steps) const {
    auto disk = damaged.clone(static_cast<std::uint64_t>(steps));
    try {
      KillingDisk killing(*disk, steps);
      EXPECT_FALSE(exit_of(killing));
      return nullptr;
    } catch (const KillingDisk::Killed&) {
      disk->crash_process();
    }
    return disk;
  }
  void run_again(sim::SimDisk& disk) const {
    const auto again = prepare(disk, dirs, options);
    ASSERT_TRUE(again) << again.error().message;
    EXPECT_TRUE(again->plan.is_empty() || carry_out(disk, dirs, *again));
  }
  static sim::DiskCopy files_in(sim::DiskCopy all, const std::string& dir) {
    std::erase_if(all, [&](const auto& file) { return !file.first.starts_with(dir); });
    return all;
  }
  // A broker starts on the old files or on the new ones, and never beside a broker with the other kind.
  void expect_whole_starts(sim::SimDisk& disk) const {
    std::size_t old = 0, recovered = 0;
    for (const std::string& dir : dirs) {
      if (!multiraft::settle_recovery(disk, dir)) {
        EXPECT_GT(dirs.size(), 1U) << "a single folder always starts";
        continue;
      }
      const sim::DiskCopy found = files_in(sim::copy_of(disk), dir);
      const bool is_old = found == files_in(before, dir);
      EXPECT_TRUE(is_old || found == files_in(after, dir)) << dir;
      ++(is_old ? old : recovered);
    }
    EXPECT_TRUE(old == 0 || recovered == 0);
  }

  const Case options{.skipped_offsets = kSkippedOffsets};
  std::vector<std::string> dirs;
  sim::SimDisk damaged{world.sim().scheduler(), 1};
  sim::DiskCopy before, after;
  Recovery planned;
};
INSTANTIATE_TEST_SUITE_P(Brokers, AllOrNothing, testing::Values(1, 2));

TEST_P(AllOrNothing, AKillAtAnyStepLeavesTheOldOrTheNewFolder) {
  int steps = 0;
  for (; !HasFailure(); ++steps) {
    SCOPED_TRACE(steps);
    const auto disk = killed_after(steps);
    if (disk == nullptr) break;
    expect_whole_starts(*disk->clone(1));
    const auto without_power = disk->clone(static_cast<std::uint64_t>(steps));
    without_power->power_loss();
    expect_whole_starts(*without_power);
    sim::SimDisk& resumed = steps % 2 == 0 ? *disk : *without_power;
    run_again(resumed);
    EXPECT_TRUE(sim::copy_of(resumed) == after);
  }
  EXPECT_GT(steps, 40);
}

TEST_P(AllOrNothing, AFullDiskAtAnyWriteChangesNothing) {
  std::uint64_t nth = 1;
  for (; !HasFailure(); ++nth) {
    const auto disk = damaged.clone(nth);
    disk->fail_nth(sim::DiskOp::kWrite, nth, env::DiskError::kNoSpace);
    const auto exit = exit_of(*disk);
    EXPECT_TRUE(sim::copy_of(*disk) == (exit ? before : after)) << nth;
    if (!exit) break;
    EXPECT_EQ(exit->reason, Reason::kDiskFull);
    EXPECT_THAT(exit->message, testing::HasSubstr("has changed nothing"));
  }
  EXPECT_GT(nth, 10U);
}

TEST_P(AllOrNothing, ItLeavesRoomForTheBroker) {
  constexpr std::uint64_t kDiskBytes = 16U << 20;
  const auto refuses_with = [&](std::uint64_t free_bytes) {
    const auto disk = damaged.clone(1);
    EXPECT_TRUE(disk->open("/other", env::OpenMode::kCreate)
                    .value()
                    ->truncate(kDiskBytes - damaged.bytes_used() - free_bytes));
    disk->set_capacity(kDiskBytes);
    const bool refuses = exit_of(*disk).has_value();
    EXPECT_TRUE(disk->remove("/other"));
    EXPECT_TRUE(sim::copy_of(*disk) == (refuses ? before : after));
    return refuses;
  };
  EXPECT_TRUE(refuses_with(0));
  EXPECT_TRUE(refuses_with(kDiskBytes / 32));
  EXPECT_TRUE(refuses_with(kDiskBytes / 4)) << "below a quarter, the broker would stop taking messages";
  EXPECT_FALSE(refuses_with(kDiskBytes / 2));
}

class AllOrNothingOfTwo : public AllOrNothing {};
INSTANTIATE_TEST_SUITE_P(Brokers, AllOrNothingOfTwo, testing::Values(2));

TEST_P(AllOrNothingOfTwo, AFolderThatHasChangedBeforeTheDecisionGetsANewPlan) {
  auto disk = killed_after(0);
  for (int steps = 1; disk != nullptr && !disk->exists(dirs[0] + "/recovering"); ++steps)
    disk = killed_after(steps);
  ASSERT_TRUE(disk != nullptr && multiraft::settle_recovery(*disk, dirs[1]));
  for (const auto& [path, bytes] : files_in(before, dirs[1]))
    if (const auto at = bytes.text().find("third"); at != std::string::npos) disk->flip_bit(path, at, 0);
  run_again(*disk);
  for (const std::string& dir : dirs) EXPECT_TRUE(multiraft::settle_recovery(*disk, dir));
  EXPECT_TRUE(prepare(*disk, dirs, options).value().plan.is_empty());
}

}  // namespace
}  // namespace kontiki::recovery
