#include "backup/restoring/restore_plan.h"

#include "metadata/settings/queue_restoring.h"
#include "metadata/settings/topic_configs.h"
#include "metadata/tiering.h"

#include <fmt/format.h>

#include <algorithm>

namespace kontiki::backup {

NamedValues first_settings(const SavedTopic& topic, const RestorePlan& plan, bool keeps_append_times) {
  const SettingValues& defaults = plan.defaults;
  NamedValues settings(metadata::loading_configs().begin(), metadata::loading_configs().end());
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

Outcome<void> check_chosen_topics(const RestoreOptions& options, const Manifest& manifest) {
  for (const std::string& name : options.topics)
    if (std::ranges::count(manifest.topics, name, &SavedTopic::name) == 0)
      return failed(ExitCode::kNotFound, fmt::format("the backup {} has no topic '{}'", options.place, name));
  return {};
}

}  // namespace kontiki::backup
