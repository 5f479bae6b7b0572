#include "kafka_client/mirrors/copied_settings.h"

#include "metadata/settings/topic_configs.h"

#include <gtest/gtest.h>

namespace kontiki::kafka_client {
namespace {

SettingValues copied_defaults(const SettingValues& defaults) {
  std::vector<Setting> told;
  for (const auto& [name, value] : defaults) {
    Setting& one = told.emplace_back();
    one.name = name;
    one.value = value;
    one.is_default = true;
  }
  return copied_settings(told);
}

TEST(CopiedSettings, EachNumberOfTheTableHasTheValueOfTheSource) {
  SettingValues source;
  for (const metadata::TopicConfig& config : metadata::topic_configs()) {
    if (metadata::is_queue_config(config.name)) continue;
    source[std::string(config.name)] =
        config.min < config.max ? std::to_string(config.max - 1) : std::string(config.default_value);
  }
  const SettingValues copy = copied_defaults(source);
  for (const auto& [name, value] : source) EXPECT_EQ(metadata::topic_config_value(copy, name), value) << name;
}

TEST(CopiedSettings, AnUnknownValueDeletesNothing) {
  const SettingValues keeping{
      {"cleanup.policy", "delete"}, {"retention.bytes", "-1"}, {"retention.ms", "-1"}};
  EXPECT_EQ(copied_defaults({}), keeping);
  EXPECT_EQ(copied_defaults({{"cleanup.policy", "archive"}, {"retention.ms", "5"}}), keeping);
  EXPECT_EQ(copied_defaults({{"cleanup.policy", "delete"}, {"retention.ms", "infinite"}}), keeping);
  const auto compacted = metadata::topic_settings(copied_defaults({{"cleanup.policy", "compact"}}));
  EXPECT_GT(std::min(compacted.min_compaction_lag_ms, compacted.delete_retention_ms), 10'000'000'000'000);
}

TEST(CopiedSettings, TheOldBoundOfTimestampsCountsInBothDirections) {
  SettingValues copy = copied_defaults({{"message.timestamp.difference.max.ms", "9"}});
  EXPECT_EQ(copy["message.timestamp.before.max.ms"] + copy["message.timestamp.after.max.ms"], "99");
}

}  // namespace
}  // namespace kontiki::kafka_client
