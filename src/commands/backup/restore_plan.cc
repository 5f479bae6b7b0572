#include "commands/backup/restore_plan.h"

#include "base/limits.h"
#include "metadata/settings/queue_restoring.h"
#include "metadata/settings/topic_configs.h"
#include "metadata/tiering.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

namespace kontiki::commands {

NamedValues loading_settings() {
  return {
      {"cleanup.policy", "delete"},   {"retention.ms", "-1"},
      {"retention.bytes", "-1"},      {"max.message.bytes", std::to_string(limits::kRequestBytesMax)},
      {kTimestampType, "CreateTime"}, {"message.timestamp.after.max.ms", std::to_string(Syntax::kLongMax)}};
}

NamedValues first_settings(const SavedTopic& topic, const RestorePlan& plan, bool keeps_append_times) {
  const SettingValues& defaults = plan.defaults;
  NamedValues settings = loading_settings();
  if (keeps_append_times) {
    std::erase_if(settings, [](const auto& one) { return one.first == kTimestampType; });
    settings.emplace_back(kTimestampType, kAppendTime);
    settings.emplace_back(metadata::kQueueRestoring, "true");
  }
  const std::string codec = topic.value_of("compression.type");
  const auto usual = defaults.find("compression.type");
  if (!codec.empty() && (usual == defaults.end() || usual->second != codec))
    settings.emplace_back("compression.type", codec);
  if (!metadata::is_tiered(topic.settings)) return settings;
  // Local retention deletes whole segments.
  for (const auto& [name, value] : topic.settings)
    if (name == metadata::kRemoteStorage || name.starts_with("local.retention.") || name == "segment.bytes")
      settings.emplace_back(name, value);
  return settings;
}

bool has_loading_settings(const SettingValues& values) {
  const bool is_restoring = metadata::topic_config_value(values, metadata::kQueueRestoring) == "true";
  return std::ranges::all_of(loading_settings(), [&](const auto& one) {
    if (is_restoring && one.first == kTimestampType) return true;
    const auto found = values.find(one.first);
    return found != values.end() && found->second == one.second;
  });
}

std::string restore_mark(const Manifest& manifest) {
  RecordTally all;
  for (const SavedTopic& topic : manifest.topics)
    all.add(fmt::format("{} {} ", topic.name, topic.records.crc));
  return std::to_string(Syntax::kLongMax - 1 - all.crc);
}

bool has_restore_mark(const SettingValues& values) {
  const auto found = values.find(kRestoreMarkSetting);
  if (found == values.end()) return false;
  std::int64_t mark = 0;
  std::from_chars(found->second.data(), found->second.data() + found->second.size(), mark);
  return mark < Syntax::kLongMax && mark >= Syntax::kLongMax - 1 - UINT32_MAX;
}

Outcome<void> check_chosen_topics(const RestoreOptions& options, const Manifest& manifest) {
  for (const std::string& name : options.topics)
    if (std::ranges::count(manifest.topics, name, &SavedTopic::name) == 0)
      return failed(ExitCode::kNotFound, fmt::format("the backup {} has no topic '{}'", options.place, name));
  return {};
}

}  // namespace kontiki::commands
