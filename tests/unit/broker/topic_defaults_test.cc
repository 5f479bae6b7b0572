// The broker's defaults reach the topics that set no value. Its cleanup policy never compacts unfinished work.

#include "broker/admin/config_change.h"
#include "broker/shard/live_settings.h"

#include <gmock/gmock.h>

#include <string>
#include <vector>

namespace kontiki::broker {
namespace {

BrokerOptions options_with_defaults(const metadata::Configs& values) {
  BrokerOptions options;
  for (const auto& [name, value] : values)
    EXPECT_TRUE(find_live_setting(name)->set_text(options, value)) << name;
  return options;
}

TEST(TopicDefaults, ATopicHasThemUnlessItSetsItsOwn) {
  const BrokerOptions options = options_with_defaults({{"compression.type", "zstd"},
                                                       {"log.roll.ms", "5000"},
                                                       {"log.cleanup.policy", "compact"},
                                                       {"log.message.timestamp.type", "LogAppendTime"}});
  EXPECT_EQ(topic_settings({}, options),
            metadata::topic_settings({{"compression.type", "zstd"},
                                      {"segment.ms", "5000"},
                                      {"cleanup.policy", "compact"},
                                      {"message.timestamp.type", "LogAppendTime"}}));
  const metadata::Configs own = {{"compression.type", "producer"},
                                 {"segment.ms", "7"},
                                 {"cleanup.policy", "delete"},
                                 {"message.timestamp.type", "CreateTime"}};
  EXPECT_EQ(topic_settings(own, options), metadata::topic_settings(own));
  EXPECT_EQ(topic_settings({}, BrokerOptions()), metadata::topic_settings({}));
}

TEST(TopicDefaults, EachListOfPoliciesIsTaken) {
  const LiveSetting& setting = *find_live_setting("log.cleanup.policy");
  for (const auto& [given, shown] : metadata::Configs{
           {"", ""}, {"delete", "delete"}, {"compact", "compact"}, {"delete,compact", "compact,delete"}})
    EXPECT_EQ(setting.text(options_with_defaults({{"log.cleanup.policy", given}})), shown);
  BrokerOptions options;
  EXPECT_FALSE(setting.set_text(options, "compact,archive"));
}

TEST(TopicDefaults, NoDefaultCompactsJobsLettersOrWaitingRecords) {
  const BrokerOptions options = options_with_defaults({{"log.cleanup.policy", "compact"}});
  for (const metadata::Configs& role : {metadata::Configs{{"queue.enable", "true"}},
                                        metadata::Configs{{"errors.deadletterqueue.group.enable", "true"}},
                                        metadata::Configs{{"delivery.topic", "out"}}})
    EXPECT_EQ(topic_settings(role, options), metadata::topic_settings(role)) << role.begin()->first;
}

TEST(TopicDefaults, ResultsKeepTheirPolicyAndTheirTimestamps) {
  const BrokerOptions options = options_with_defaults(
      {{"log.cleanup.policy", "compact"}, {"log.message.timestamp.type", "LogAppendTime"}});
  const metadata::Configs results = {{"queue.takes.results", "true"}};
  EXPECT_EQ(topic_settings(results, options), metadata::topic_settings(results));
}

TEST(TopicDefaults, AnInheritedPolicyChangesOnlyByName) {
  metadata::Topic topic;
  topic.partitions = SharedList(std::vector<metadata::PartitionInfo>(1));
  const auto plan = [&](const std::vector<ConfigChange>& changes) {
    return plan_change(topic, changes, CleanupPolicy::kCompact);
  };
  const ConfigChange delays{"delivery.topic", "out"};
  const auto silent = plan({delays});
  ASSERT_FALSE(silent);
  EXPECT_THAT(silent.error().message, testing::HasSubstr("Set cleanup.policy, too"));
  EXPECT_TRUE(plan({delays, {"cleanup.policy", "delete"}}));
  const auto appended =
      plan({{"cleanup.policy", "delete", static_cast<std::int8_t>(ConfigOperation::kAppend)}});
  EXPECT_EQ(appended.value().set.at("cleanup.policy"), "compact,delete");
}

}  // namespace
}  // namespace kontiki::broker
