// What a cluster may use only once all its brokers know it: the level, and with it the settings of share
// groups.
#include "builder.h"
#include "metadata/replay_levels.h"
#include "metadata/settings/group_configs.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace kontiki::metadata {
namespace {

constexpr std::size_t kVersionAt = 4;  // in a snapshot

TEST(LevelTest, RisesAndStays) {
  Built built;
  built.register_nodes({1});
  EXPECT_EQ(built.cluster.level(), 0u);
  EXPECT_EQ(built.error_of(SetGroupConfigs{"g", {{"a", "b"}}, {}}), Error::kInvalidRequest);
  EXPECT_EQ(built.error_of(RaiseLevel{kLevelOfShareGroups}), Error::kNone);
  EXPECT_EQ(built.error_of(RaiseLevel{kLevelOfShareGroups}), Error::kInvalidRequest);
  EXPECT_EQ(built.error_of(RaiseLevel{0}), Error::kInvalidRequest);
  EXPECT_EQ(built.cluster.level(), kLevelOfShareGroups);
}

TEST(LevelTest, BeforeItRisesEarlierReleasesReadTheSnapshot) {
  Built built;
  built.register_nodes({1});
  EXPECT_EQ(built.cluster.snapshot().data()[kVersionAt], std::byte{2});
  built.apply(RaiseLevel{kLevelOfShareGroups});
  built.apply(SetGroupConfigs{"g", {{"a", "b"}}, {}});
  EXPECT_EQ(built.cluster.snapshot().data()[kVersionAt], std::byte{5});
  Cluster restored;
  ASSERT_TRUE(restored.restore(built.cluster.snapshot().bytes()));
  EXPECT_EQ(restored, built.cluster);
}

TEST(BrokerConfigsTest, NeedTheLevelSurviveASnapshotAndGoWithTheirBroker) {
  Built built;
  built.register_nodes({1});
  const SetBrokerConfigs for_all{kAllBrokers, {{"a", "1"}}, {}};
  EXPECT_EQ(built.error_of(for_all), Error::kInvalidRequest);
  built.apply(RaiseLevel{kLevelOfBrokerConfigs});
  EXPECT_EQ(built.error_of(for_all), Error::kNone);
  const SetBrokerConfigs for_one{NodeId(9), {{"a", "2"}}, {}};
  EXPECT_EQ(built.error_of(for_one), Error::kUnknownNode);
  Node joined = *built.cluster.node(NodeId(1));
  joined.id = NodeId(9);
  joined.incarnation = uuid(99);
  joined.peer_address = "joined:1";
  joined.seed_slot = kNoSlot;
  ASSERT_EQ(built.error_of(RegisterNode{joined}), Error::kNone);
  EXPECT_EQ(built.error_of(for_one), Error::kNone);

  Cluster restored;
  ASSERT_TRUE(restored.restore(built.cluster.snapshot().bytes()));
  EXPECT_EQ(restored.configs_of_broker(kAllBrokers), for_all.set);
  EXPECT_EQ(restored.configs_of_broker(NodeId(9)), for_one.set);

  ASSERT_EQ(built.error_of(RemoveNode{NodeId(9)}), Error::kNone);
  built.apply(SetBrokerConfigs{kAllBrokers, {}, {"a"}});
  EXPECT_EQ(built.cluster.snapshot().data()[kVersionAt], std::byte{5}) << "no settings are left";
}

TEST(GroupConfigsTest, AreKeptForANameAndForgottenWithTheLast) {
  Built built;
  built.apply(RaiseLevel{kLevelOfShareGroups});
  EXPECT_EQ(built.error_of(SetGroupConfigs{"g", {{"a", "1"}, {"b", "2"}}, {}}), Error::kNone);
  EXPECT_EQ(built.error_of(SetGroupConfigs{"g", {{"b", "3"}}, {"a", "c"}}), Error::kNone);
  EXPECT_EQ(built.cluster.configs_of_group("g"), (Configs{{"b", "3"}}));
  EXPECT_TRUE(built.cluster.configs_of_group("h").empty());
  built.apply(SetGroupConfigs{"g", {}, {"b"}});
  EXPECT_TRUE(built.cluster.group_configs().empty());
  EXPECT_EQ(built.error_of(SetGroupConfigs{"", {{"b", "3"}}, {}}), Error::kInvalidRequest);
}

TEST(GroupConfigsTest, DefaultsAreThoseOfTheTable) {
  Configs of_table;
  for (const TopicConfig& config : group_configs()) {
    EXPECT_EQ(check_group_config(config.name, config.default_value), std::nullopt) << config.name;
    of_table.emplace(config.name, config.default_value);
  }
  EXPECT_EQ(group_settings({}, {}), group_settings(of_table, {}));
  EXPECT_TRUE(std::ranges::is_sorted(group_configs(), {}, &TopicConfig::name));
}

TEST(GroupConfigsTest, ValuesAreCheckedAndRead) {
  EXPECT_TRUE(check_group_config("share.delivery.count.limit", "11"));
  EXPECT_TRUE(check_group_config("share.no.such", "1")->contains("share.no.such"));
  EXPECT_FALSE(check_group_config("share.record.lock.duration.ms", "43200000")) << "half a day";
  const GroupSettings read = group_settings({{"share.delivery.count.limit", "3"},
                                             {"share.isolation.level", "read_committed"},
                                             {"share.renew.acknowledge.enable", "false"},
                                             {"share.record.lock.duration.ms", "a newer program's"}},
                                            {});
  EXPECT_EQ(read.delivery_count_limit, 3);
  EXPECT_TRUE(read.reads_committed);
  EXPECT_FALSE(read.renew_acknowledge_enable);
  EXPECT_EQ(read.record_lock_duration_ms, 30'000);
}

TEST(GroupConfigsTest, TheBrokerChoosesThePrefixOfDeadLetterTopics) {
  EXPECT_TRUE(check_group_config(kDeadLetterTopic, "__cluster_metadata")) << "with any prefix";
  EXPECT_TRUE(check_broker_rules(kDeadLetterTopic, "failed-jobs", {}));
  EXPECT_FALSE(check_broker_rules(kDeadLetterTopic, "failed-jobs", {.dead_letter_prefix = "failed-"}));
  EXPECT_TRUE(check_broker_rules(kDeadLetterTopic, "dlq.jobs", {.dead_letter_prefix = "failed-"}));
  EXPECT_EQ(group_settings({{std::string(kDeadLetterTopic), "failed-jobs"}}, {}).dead_letter_topic,
            "failed-jobs")
      << "a broker with another prefix must not drop the group's letters";
}

TEST(GroupConfigsTest, AGroupMayBeginSoLongBeforeNow) {
  const auto before_ms = [](std::string_view duration) -> std::int64_t {
    const std::string value = "by_duration:" + std::string(duration);
    if (check_group_config("share.auto.offset.reset", value)) return -1;
    const GroupSettings settings = group_settings({{"share.auto.offset.reset", value}}, {});
    EXPECT_EQ(settings.start, GroupStart::kByDuration);
    return settings.start_before_ms;
  };
  EXPECT_EQ(before_ms("P1D"), 86'400'000);
  EXPECT_EQ(before_ms("PT1H30M"), 5'400'000);
  EXPECT_EQ(before_ms("P2DT3H4M5S"), 2 * 86'400'000 + 11'045'000);
  for (const char* wrong : {"", "P", "PT", "P1", "1D", "P1H", "PT1D", "PT1M1H", "P1DT", "P-1D", "PT1S1S",
                            "P99999999999999999999D", "P999999999999D"})
    EXPECT_EQ(before_ms(wrong), -1) << wrong;
}

}  // namespace
}  // namespace kontiki::metadata
