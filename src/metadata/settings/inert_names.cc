#include "metadata/settings/inert_names.h"

#include "metadata/settings/inert_configs.h"

#include <algorithm>

namespace kontiki::metadata {

bool is_inert_topic_config(std::string_view name) {
  static const std::vector<TopicConfig> without_effect = settings_without_effect();
  static const std::vector<TopicConfig> of_missing_features = settings_of_missing_features();
  return std::ranges::count(without_effect, name, &TopicConfig::name) > 0 ||
         std::ranges::count(of_missing_features, name, &TopicConfig::name) > 0;
}

}  // namespace kontiki::metadata
