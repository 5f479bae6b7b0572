// All brokers delete by one value of a setting, and a broker that lacks a flag changes nothing.

#include "broker/shard/cluster_values.h"

#include "broker/admin/config_entries.h"
#include "broker/admin/own_settings.h"
#include "broker/shard/live_settings.h"
#include "unit/broker/admin_fixture.h"

#include <array>

namespace kontiki::broker {
namespace {

class ClusterValuesTest : public AdminTest {
 protected:
  static constexpr std::int64_t kValueDayMs = 86'400'000;

  ClusterValuesTest() {
    add_nodes(3);
    apply(metadata::RaiseLevel{metadata::kLevelOfClusterValues});
    for (std::size_t i = 0; i < processes.size(); ++i) start(i, {});
  }

  void start(std::size_t i, const metadata::Configs& flags) {
    BrokerOptions& process = processes.at(i) = BrokerOptions();
    process.node_id = alive_.at(i);
    process.groups.lingering_ms = group::kLingeringOffsetsMs;
    for (const auto& [name, value] : flags) {
      process.given_settings.insert(name);
      process.pinned.insert(name);
      if (const LiveSetting* live = find_live_setting(name))
        EXPECT_TRUE(live->set_text(process, value));
      else
        process.groups = {.offsets_retention_ms = std::stoll(value) * 60'000};
    }
    for (int step = 0; step < 3; ++step)
      if (const auto notes = next_notes(cluster_, process)) apply(*notes);
    EXPECT_FALSE(next_notes(cluster_, process).has_value()) << "the notes come to rest";
  }
  void start_all(const metadata::Configs& flags) {
    for (std::size_t i = 0; i < processes.size(); ++i) start(i, flags);
  }
  BrokerOptions used_by(std::size_t i) const {
    BrokerOptions used = processes.at(i);
    apply_stored_settings(cluster_, used);
    apply_cluster_values(cluster_, cluster_values(cluster_, processes.at(i)), used);
    return used;
  }
  static metadata::Configs days(std::int64_t count) {
    return {{"log.retention.ms", std::to_string(count * kValueDayMs)}};
  }
  void expect_days(std::int64_t count) const {
    for (std::size_t i = 0; i < processes.size(); ++i)
      EXPECT_EQ(used_by(i).topic_defaults.retention_ms, count * kValueDayMs) << "on broker " << i;
  }

  std::array<BrokerOptions, 3> processes;
};

TEST_F(ClusterValuesTest, TheLongestValueCountsUntilAllBrokersHaveAShorterOne) {
  start_all(days(365));
  start(0, days(30));
  start(1, days(30));
  expect_days(365);
  start(2, days(30));
  expect_days(30);
}

TEST_F(ClusterValuesTest, AValueOutlivesItsFlagsAndOneShortFlag) {
  start(0, days(365));
  expect_days(365);
  start_all({});
  expect_days(365);
  start(1, days(1));
  expect_days(365);
  start_all(days(7));
  expect_days(7);
}

TEST_F(ClusterValuesTest, AShortValueNeedsAMajorityAndEndsWithItsFlags) {
  start(0, days(1));
  expect_days(7);
  start(1, days(1));
  expect_days(1);
  start_all({});
  expect_days(7);
}

TEST_F(ClusterValuesTest, AShortValueHoldsWhileAnyBrokerStillHasIt) {
  start_all(days(1));
  start(1, {});
  start(2, {});
  expect_days(1);
  start(0, {});
  expect_days(7);
}

TEST_F(ClusterValuesTest, AStoredValueWinsOverAFlagThatWouldDeleteMore) {
  start_all(days(30));
  apply(metadata::SetBrokerConfigs{.set = days(365), .remove = {}});
  expect_days(365);
  apply(metadata::SetBrokerConfigs{.set = days(1), .remove = {}});
  expect_days(30);
  start_all({});
  expect_days(1);
}

TEST_F(ClusterValuesTest, TheOtherSettingsThatDeleteAreKeptToo) {
  start_all({{"log.cleanup.policy", "compact"},
             {"group.share.delivery.count.limit", "9"},
             {"offsets.retention.minutes", "5256000"}});
  start(2, {{"log.retention.bytes", "1"}, {"offsets.retention.minutes", "1"}});
  const BrokerOptions used = used_by(2);
  EXPECT_EQ(used.default_cleanup_policy, CleanupPolicy::kCompact);
  EXPECT_EQ(used.group_defaults.delivery_count_limit, 9);
  EXPECT_EQ(used.groups.offsets_retention_ms, 3650 * kValueDayMs);
  EXPECT_EQ(used.topic_defaults.retention_bytes, -1);
}

TEST_F(ClusterValuesTest, OneShortRetentionOfOffsetsLetsThemLinger) {
  start(0, {{"offsets.retention.minutes", "1"}});
  EXPECT_EQ(used_by(0).groups.offsets_retention_ms, 7 * kValueDayMs);
  EXPECT_EQ(used_by(0).groups.lingering_ms, group::kLingeringOffsetsMs);
}

TEST_F(ClusterValuesTest, ClientsNeitherSeeNorDeleteTheNotes) {
  start_all(days(365));
  const metadata::Configs& stored = cluster_.configs_of_broker(metadata::kAllBrokers);
  ASSERT_EQ(stored.size(), 1u);
  EXPECT_TRUE(cluster_config_entries(stored, {}).empty());
  const MeantChanges meant = as_meant(kBrokerResource, stored, {}, EditKind::kReplacement);
  EXPECT_TRUE(meant.changes.empty());
  EXPECT_TRUE(meant.spared.empty());
}

}  // namespace
}  // namespace kontiki::broker
