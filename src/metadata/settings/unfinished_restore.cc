#include "metadata/settings/unfinished_restore.h"

#include "base/limits.h"
#include "metadata/settings/queue_restoring.h"
#include "metadata/settings/topic_configs.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <cstdint>

namespace kontiki::metadata {

const Configs& loading_configs() {
  static const Configs kConfigs{{"cleanup.policy", "delete"},
                                {"retention.ms", "-1"},
                                {"retention.bytes", "-1"},
                                {"max.message.bytes", std::to_string(limits::kRequestBytesMax)},
                                {"message.timestamp.type", "CreateTime"},
                                {"message.timestamp.after.max.ms", std::to_string(INT64_MAX)}};
  return kConfigs;
}

bool has_loading_settings(const Configs& configs) {
  return std::ranges::all_of(loading_configs(), [&](const auto& one) {
    if (one.first == "message.timestamp.type" && topic_config_value(configs, kQueueRestoring) == "true")
      return true;
    const auto found = configs.find(one.first);
    return found != configs.end() && found->second == one.second;
  });
}

bool has_restore_mark(const Configs& configs) {
  const auto found = configs.find(kRestoreMarkSetting);
  if (found == configs.end()) return false;
  std::int64_t mark = 0;
  std::from_chars(found->second.data(), found->second.data() + found->second.size(), mark);
  return mark < INT64_MAX && mark >= INT64_MAX - 1 - UINT32_MAX;
}

std::string unfinished_restore_refusal(std::string_view topic) {
  return fmt::format(
      "The restore of '{}' is unfinished. Let `kontiki restore` end, or run it again if it has stopped. "
      "`kontiki cluster health` says how to give it up.",
      topic);
}

}  // namespace kontiki::metadata
