// A restore does not hand messages to a retention that deletes them at once, unless nobody needs them or the user says so.
#include "backup/restoring/expired_messages.h"

#include "backup/restoring/restore_plan.h"

#include <gmock/gmock.h>

#include <cstdint>
#include <string>
#include <vector>

namespace kontiki::backup {
namespace {

class ExpiredInRestore : public testing::Test {
 protected:
  static constexpr std::int64_t kNowMs = 10'000, kOldMs = 1000, kFreshMs = 9500;

  ExpiredInRestore() {
    topic.name = "t";
    topic.partitions = 1;
    topic.settings = {{"cleanup.policy", "delete"}, {"retention.ms", "1000"}};
  }
  void add_group(const std::string& name, bool is_share, std::int64_t next_offset) {
    SavedGroup& group = manifest.groups.emplace_back();
    group.name = name;
    group.is_share = is_share;
    group.offsets[{"t", 0}].offset = next_offset;
  }
  // The messages have the offsets 0, 1 and so on.
  std::string verdict_on(const std::vector<std::int64_t>& times_ms) {
    ExpiredMessages expired(manifest, topic, kNowMs);
    std::int64_t offset = 0;
    for (const std::int64_t time_ms : times_ms) expired.add(0, offset++, time_ms);
    const auto notice = expired.settle(options);
    return notice ? *notice : "refused: " + notice.error().message;
  }

  Manifest manifest;
  SavedTopic topic;
  RestoreOptions options;
};

TEST_F(ExpiredInRestore, FreshMessagesAndThoseWithoutATimeChangeNothing) {
  options.keeps_expired = true;
  EXPECT_EQ(verdict_on({kFreshMs, -1}), "");
  EXPECT_EQ(topic.settings.at("retention.ms"), "1000");
}

TEST_F(ExpiredInRestore, ATopicThatWouldBeEmptyTakesAChoice) {
  EXPECT_THAT(verdict_on({kOldMs, kOldMs}), testing::ContainsRegex("^refused: .* all its messages"));
  options.drops_expired = true;
  EXPECT_THAT(verdict_on({kOldMs, kOldMs}), testing::StartsWith("topic 't' has messages older"));
  EXPECT_EQ(topic.settings.at("retention.ms"), "1000");
  options.drops_expired = false;
  options.keeps_expired = true;
  EXPECT_THAT(verdict_on({kOldMs, kOldMs}), testing::EndsWith("it gets retention.ms=-1"));
  EXPECT_EQ(topic.settings.at("retention.ms"), "-1");
}

TEST_F(ExpiredInRestore, OnlyMessagesThatAllGroupsHaveReadMayGo) {
  add_group("quick", false, 2);
  EXPECT_THAT(verdict_on({kOldMs, kOldMs, kFreshMs}), testing::StartsWith("topic 't' has messages older"));
  add_group("slow", false, 1);
  EXPECT_THAT(verdict_on({kOldMs, kOldMs, kFreshMs}),
              testing::ContainsRegex("^refused: .* group 'slow' has not read"));
}

TEST_F(ExpiredInRestore, UnfinishedJobsTakeAChoiceOnlyIfRetentionWouldTakeThem) {
  add_group("workers", true, 0);
  EXPECT_THAT(verdict_on({kOldMs, kFreshMs}), testing::StartsWith("refused: "));
  topic.settings["retention.unfinished"] = "true";
  EXPECT_EQ(verdict_on({kOldMs, kOldMs}), "");
}

}  // namespace
}  // namespace kontiki::backup
