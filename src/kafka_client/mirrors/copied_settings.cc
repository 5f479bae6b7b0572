#include "kafka_client/mirrors/copied_settings.h"

#include "metadata/settings/key_partitioner.h"
#include "metadata/settings/topic_configs.h"

#include <algorithm>
#include <string>
#include <string_view>

namespace kontiki::kafka_client {
namespace {

// The other cluster may have defaults of its own for these.
constexpr std::string_view kAlwaysInherited[] = {
    "cleanup.policy",         "retention.ms",    "retention.bytes", "max.message.bytes",
    "message.timestamp.type", "key.partitioner", "segment.bytes",   "message.timestamp.after.max.ms",
    "compression.type",       "segment.ms"};

// The defaults of queues follow from other settings.
bool is_inherited(const std::string& name, const std::string& value) {
  if (std::ranges::count(kAlwaysInherited, name) > 0) return true;
  return !metadata::is_queue_config(name) && value != metadata::find_topic_config(name)->default_value;
}

SettingValues usable_values_of(const std::vector<Setting>& settings) {
  SettingValues told;
  for (const Setting& setting : settings)
    if (setting.value) told[setting.name] = metadata::tidy_topic_config(setting.name, *setting.value);
  // Kafka before 3.6 has one bound for both directions.
  if (const auto both = told.extract("message.timestamp.difference.max.ms"))
    for (const char* name : {"message.timestamp.before.max.ms", "message.timestamp.after.max.ms"})
      told.emplace(name, both.mapped());
  std::erase_if(
      told, [](const auto& one) { return metadata::check_topic_config(one.first, one.second).has_value(); });
  return told;
}

void keep_records_if_unknown(SettingValues& values) {
  const bool lacks_policy = values.emplace("cleanup.policy", "delete").second;
  for (const char* name : {"retention.ms", "retention.bytes"})
    if (lacks_policy || !values.contains(name)) values[name] = "-1";
  if (!values["cleanup.policy"].contains("compact")) return;
  constexpr const char* kThousandYearsMs = "31536000000000";
  values.emplace("delete.retention.ms", kThousandYearsMs);
  if (values.emplace("min.compaction.lag.ms", kThousandYearsMs).second) values.erase("max.compaction.lag.ms");
}

}  // namespace

SettingValues inherited_values_of(const std::vector<Setting>& settings) {
  SettingValues values = usable_values_of(settings);
  keep_records_if_unknown(values);
  for (const auto& [name, own] : own_values_of(settings))
    if (values.contains(name) && values[name] == metadata::tidy_topic_config(name, own)) values.erase(name);
  std::erase_if(values, [](const auto& one) { return !is_inherited(one.first, one.second); });
  return values;
}

SettingValues copied_settings(const std::vector<Setting>& settings) {
  SettingValues all = inherited_values_of(settings);
  for (const auto& [name, own] : own_values_of(settings))
    all.emplace(name, metadata::tidy_topic_config(name, own));
  if (const auto rule = all.find(std::string(metadata::kKeyPartitioner));
      rule != all.end() && rule->second == metadata::kPerWriter)
    all.erase(rule);
  return all;
}

}  // namespace kontiki::kafka_client
