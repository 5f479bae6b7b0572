// An unused offset stays until its partition's start has passed it, for a year at most, and takes no room from new groups.
#include "unit/group/world.h"

namespace kontiki::group {
namespace {

class LingeringOffsets : public testing::Test {
 protected:
  static constexpr std::int64_t kDayMs = 86'400'000;
  using Reason = OffsetLoss::Reason;

  Error commit(const std::string& group, std::vector<CommitRequest::Partition> partitions) {
    const RequestToken token = world.token();
    CommitRequest request;
    request.caller.group = group;
    request.partitions = std::move(partitions);
    world.coordinator->commit_offsets(token, request, world.now_ms);
    return world.answered<ListAnswer>(token).parts.back();
  }
  Error commit(const std::string& group, std::int64_t offset) {
    return commit(group, {{kFirst, Offset(offset)}});
  }
  // About 1 MB of offsets.
  Error commit_much(const std::string& group) {
    std::vector<CommitRequest::Partition> partitions;
    for (std::int32_t number = 0; number < 250; ++number)
      partitions.push_back({{"t", number}, Offset(1), -1, std::string(4000, 'm')});
    return commit(group, std::move(partitions));
  }
  bool has_offsets(const std::string& group) const {
    const Group* found = world.groups.find(group);
    return found != nullptr && !found->offsets.empty();
  }
  void expect_loss(const std::string& group, Reason reason) {
    const std::vector<OffsetLoss> losses = world.coordinator->take_losses();
    ASSERT_FALSE(losses.empty());
    EXPECT_EQ(losses.front().group, group);
    EXPECT_EQ(losses.front().reason, reason);
    EXPECT_FALSE(has_offsets(group));
  }
  void tell_start(std::int64_t start) {
    world.coordinator->learn_starts({{kFirst, Offset(start)}}, world.now_ms);
    world.pump();
  }

  const TopicPartition kFirst{"t", 0};
  World world{{.retention_check_interval_ms = kDayMs, .lingering_ms = 365 * kDayMs}};
};

TEST_F(LingeringOffsets, StayForAYear) {
  commit("monthly", 5);
  world.wait(364 * kDayMs);
  EXPECT_TRUE(has_offsets("monthly"));
  EXPECT_TRUE(world.coordinator->take_losses().empty());
  world.wait(2 * kDayMs);
  expect_loss("monthly", Reason::kUnusedLong);
  EXPECT_EQ(world.groups.find("monthly"), nullptr);
}

TEST_F(LingeringOffsets, GoWhenTheStartHasPassedThem) {
  commit("monthly", 5);
  world.wait(6 * kDayMs);
  EXPECT_TRUE(world.coordinator->take_start_questions().empty());
  tell_start(6);
  EXPECT_TRUE(has_offsets("monthly")) << "the week is not over";
  world.wait(2 * kDayMs);
  EXPECT_EQ(world.coordinator->take_start_questions(), std::set{kFirst});
  tell_start(5);
  EXPECT_TRUE(has_offsets("monthly")) << "its next message is still there";
  tell_start(6);
  expect_loss("monthly", Reason::kPassed);
}

TEST_F(LingeringOffsets, ACommitOnItsWayIsNotDeleted) {
  commit("monthly", 5);
  world.wait(8 * kDayMs);
  world.holding = true;
  CommitRequest request;
  request.caller.group = "monthly";
  request.partitions = {{kFirst, Offset(9)}};
  world.coordinator->commit_offsets(world.token(), request, world.now_ms);
  tell_start(6);
  world.release();
  EXPECT_TRUE(has_offsets("monthly"));
}

TEST_F(LingeringOffsets, EveryPartitionIsAskedInTurn) {
  std::vector<CommitRequest::Partition> partitions;
  for (std::int32_t number = 0; number < 600; ++number) partitions.push_back({{"t", number}, Offset(1)});
  commit("wide", partitions);
  std::set<TopicPartition> asked;
  for (int day = 0; day < 11; ++day) {
    world.wait(kDayMs);
    asked.merge(world.coordinator->take_start_questions());
  }
  EXPECT_EQ(asked.size(), partitions.size());
}

TEST_F(LingeringOffsets, TheOldestMakeRoomForNewGroups) {
  for (int number = 40; number > 0; --number) {
    ASSERT_EQ(commit_much("old-" + std::to_string(number)), Error::kNone);
    world.wait(1000);
  }
  world.wait(8 * kDayMs);
  for (int number = 0; number < 40; ++number) {
    ASSERT_EQ(commit_much("new-" + std::to_string(number)), Error::kNone) << number;
    world.wait(250);
  }
  expect_loss("old-40", Reason::kNoRoom);
  EXPECT_TRUE(has_offsets("old-1"));
  EXPECT_TRUE(has_offsets("new-0"));
}

TEST(OffsetsOfASetRetention, GoInTimeAndAreNamed) {
  World world({.offsets_retention_ms = 60'000});
  CommitRequest request;
  request.caller.group = "g";
  request.partitions = {{{"t", 0}, Offset(9)}};
  world.coordinator->commit_offsets(world.token(), request, world.now_ms);
  world.pump();
  world.wait(700'000);
  EXPECT_EQ(world.groups.find("g"), nullptr);
  EXPECT_EQ(world.coordinator->take_losses().at(0).reason, OffsetLoss::Reason::kUnused);
}

}  // namespace
}  // namespace kontiki::group
