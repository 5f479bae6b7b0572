// A restore does not hand messages to a retention that deletes them at once, unless nobody needs them or the user says so.
#include "backup/restoring/expired_messages.h"

#include "backup/restoring/restore_plan.h"
#include "metadata/settings/queue_rules.h"
#include "metadata/settings/topic_configs.h"

#include <gmock/gmock.h>

#include <cstdint>
#include <string>
#include <string_view>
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
    std::vector<std::string> losses;
    const std::string notice = expired.settle(options, is_continued, losses);
    return losses.empty() ? notice : "refused: " + losses.front();
  }

  Manifest manifest;
  SavedTopic topic;
  RestoreOptions options;
  bool is_continued = false;
};

TEST_F(ExpiredInRestore, FreshMessagesAndThoseWithoutATimeChangeNothing) {
  options.keeps_expired = true;
  EXPECT_EQ(verdict_on({kFreshMs, -1}), "");
  EXPECT_EQ(topic.settings.at("retention.ms"), "1000");
}

TEST_F(ExpiredInRestore, ATopicThatWouldBeEmptyTakesAChoice) {
  EXPECT_THAT(verdict_on({kOldMs, kOldMs}), testing::ContainsRegex("^refused: .* only messages"));
  options.drops_expired = true;
  EXPECT_THAT(verdict_on({kOldMs, kOldMs}), testing::HasSubstr("the brokers delete them"));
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

TEST_F(ExpiredInRestore, OnlyNeededMessagesStayWithKeepNeededOrInASecondRun) {
  for (bool* choice : {&options.keeps_needed, &is_continued}) {
    topic.settings["retention.ms"] = "1000";
    *choice = true;
    EXPECT_THAT(verdict_on({kOldMs, kFreshMs}), testing::HasSubstr("the brokers delete them"));
    EXPECT_THAT(verdict_on({kOldMs}), testing::EndsWith("it gets retention.ms=-1"));
    *choice = false;
  }
}

TEST_F(ExpiredInRestore, ACopyKeepsItsOldMessagesButNoResultsOrFinishedJobs) {
  options.new_name = "t";
  for (const std::string_view setting : {metadata::kTakesResults, metadata::kTakesDeadLetters}) {
    topic.settings[std::string(setting)] = "true";
    EXPECT_EQ(verdict_on({kOldMs, kFreshMs}), "");
    topic.settings.erase(std::string(setting));
  }
  EXPECT_EQ(verdict_on({kFreshMs}), "");
  EXPECT_EQ(topic.settings.at("retention.ms"), "1000");
  EXPECT_THAT(verdict_on({kOldMs, kFreshMs}), testing::EndsWith("it gets retention.ms=-1"));
}

}  // namespace
}  // namespace kontiki::backup
