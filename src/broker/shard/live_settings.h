// LiveSetting: a setting of the broker that can change while it runs, by SIGHUP or by AlterConfigs. One table has
// Kafka's name, the bounds and the field in BrokerOptions of each. Pure functions.
#pragma once

#include "broker/shard/options.h"
#include "metadata/cluster.h"
#include "metadata/settings/topic_configs.h"

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

namespace kontiki::broker {

// Every value is a number here. A choice is its position in `config.allowed`.
struct LiveSetting {
  metadata::TopicConfig config;  // without a default: BrokerOptions has that
  std::int64_t (*get)(const BrokerOptions&);
  void (*set)(BrokerOptions&, std::int64_t);
  std::string_view topic_config = {};  // the topic setting whose default this is

  std::string text(const BrokerOptions& options) const;
  // Returns false and changes nothing if the setting does not take this value.
  bool set_text(BrokerOptions& options, std::string_view value) const;
};

std::span<const LiveSetting> live_settings();
const LiveSetting* find_live_setting(std::string_view name);  // null if there is none

// Copies the live settings, and nothing else.
void copy_live_settings(const BrokerOptions& from, BrokerOptions& to);
// Applies the settings that the cluster stores for all brokers, then those for this one. Pinned settings stay.
void apply_stored_settings(const metadata::Cluster& cluster, BrokerOptions& options);

// Bytes per second at which this broker fills new replicas.
std::size_t learner_rate(const BrokerOptions& options);
// The settings of a topic, with this broker's defaults for those that the topic does not set.
metadata::TopicSettings topic_settings(metadata::Configs configs, const BrokerOptions& options);
// The settings of a share group get this broker's defaults and bounds.
metadata::GroupSettings group_settings(const metadata::Cluster& cluster, const std::string& group,
                                       const BrokerOptions& options);
metadata::SessionTimes session_times(const metadata::Cluster& cluster, const std::string& group,
                                     metadata::SessionKind kind, const BrokerOptions& options);

}  // namespace kontiki::broker
