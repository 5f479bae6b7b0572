// The schedules in the cluster's metadata.
#include "builder.h"
#include "metadata/replay_levels.h"

#include <gtest/gtest.h>

namespace kontiki::metadata {
namespace {

class SchedulesTest : public testing::Test, public Built {
 protected:
  using enum ChangeSchedule::Action;

  SchedulesTest() {
    register_nodes({1});
    apply(CreateTopic{.name = "q", .id = uuid(9), .configs = {}, .partitions = {nodes({1}), nodes({1})}});
    EXPECT_EQ(create(wanted()), Error::kInvalidRequest) << "below its level";
    apply(RaiseLevel{kLevelOfSchedules});
  }
  static Schedule wanted(std::string name = "s") {
    return {.name = std::move(name),
            .partition = LogId(1),
            .zone = "UTC",
            .every_ms = 5'000,
            .value = "go",
            .created_ms = 100,
            .since_ms = 100};
  }
  Error create(const Schedule& schedule) { return error_of(ChangeSchedule{kCreate, schedule}); }
  Error change(ChangeSchedule::Action action, Index id, std::int64_t now_ms = 0) {
    return error_of(ChangeSchedule{action, {.name = "s", .id = id, .since_ms = now_ms}});
  }
  const Schedule& stored() const { return cluster.schedules().all().at("s"); }
};

TEST_F(SchedulesTest, ARepeatedCreationKeepsTheBeatAndAnotherOneIsRefused) {
  ASSERT_EQ(create(wanted()), Error::kNone);
  const Schedule first = stored();
  Schedule again = wanted();
  again.created_ms = again.since_ms = 900;
  again.partition = LogId(2);
  EXPECT_EQ(create(again), Error::kNone);
  again.value = "other";
  EXPECT_EQ(create(again), Error::kScheduleExists);
  EXPECT_EQ(stored(), first);
}

TEST_F(SchedulesTest, OnlyTheEndOfAPauseMovesItsStart) {
  create(wanted());
  EXPECT_EQ(change(kResume, stored().id, 500), Error::kNone);
  EXPECT_EQ(stored().since_ms, 100);
  change(kPause, stored().id);
  EXPECT_TRUE(stored().is_paused);
  change(kResume, stored().id, 700);
  EXPECT_FALSE(stored().is_paused);
  EXPECT_EQ(stored().since_ms, 700);
  EXPECT_EQ(stored().created_ms, 100);
}

TEST_F(SchedulesTest, AChangeDoesNotReachALaterScheduleOfTheSameName) {
  create(wanted());
  const Index first = stored().id;
  EXPECT_EQ(change(kDelete, first), Error::kNone);
  create(wanted());
  EXPECT_EQ(change(kDelete, first), Error::kUnknownSchedule);
  EXPECT_GT(stored().id, first);
}

TEST_F(SchedulesTest, TheyOutlastASnapshotAndEndWithTheirQueue) {
  const int version_before = static_cast<int>(cluster.snapshot().data()[4]);
  create(wanted());
  create(wanted("other"));
  change(kPause, stored().id);
  EXPECT_EQ(static_cast<int>(cluster.snapshot().data()[4]), 11);
  Cluster restored;
  ASSERT_TRUE(restored.restore(cluster.snapshot().bytes()));
  EXPECT_TRUE(restored == cluster);

  apply(DeleteTopic{uuid(9)});
  EXPECT_TRUE(cluster.schedules() == Schedules());
  EXPECT_EQ(static_cast<int>(cluster.snapshot().data()[4]), version_before);
  EXPECT_EQ(create(wanted()), Error::kUnknownTopic);
}

TEST_F(SchedulesTest, TheirTextsHaveABound) {
  Schedule large = wanted();
  large.value.assign(kScheduleValueBytesMax + 1, 'x');
  EXPECT_EQ(create(large), Error::kInvalidRequest);
  large.value.pop_back();
  for (std::size_t i = 1; i < kSchedulesBytesMax / kScheduleValueBytesMax; ++i) {
    large.name = std::to_string(i);
    ASSERT_EQ(create(large), Error::kNone);
  }
  large.name = "s";
  EXPECT_EQ(create(large), Error::kTooManySchedules);
}

}  // namespace
}  // namespace kontiki::metadata
