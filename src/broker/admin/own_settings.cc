#include "broker/admin/own_settings.h"

#include "base/limits.h"
#include "metadata/queues.h"
#include "metadata/result_topics.h"
#include "metadata/settings/group_configs.h"
#include "metadata/settings/inert_names.h"
#include "metadata/settings/key_partitioner.h"
#include "metadata/settings/notes.h"
#include "metadata/settings/queue_configs.h"
#include "metadata/settings/topic_configs.h"

#include <algorithm>
#include <cstddef>
#include <initializer_list>
#include <optional>
#include <string_view>
#include <utility>

namespace kontiki::broker {
namespace {

// A request with more settings is a copy.
constexpr std::size_t kChosenSettingsMax = limits::kTopicConfigsMax / 2;
// The brokers add some settings themselves, to a queue and to the topic of its dead letters.
constexpr std::size_t kRoomySettingsMax = limits::kTopicConfigsMax - 8;

bool is_kontikis(std::int8_t resource_type, std::string_view name) {
  const auto starts_with_any = [&](std::initializer_list<std::string_view> prefixes) {
    return std::ranges::any_of(prefixes, [&](std::string_view prefix) { return name.starts_with(prefix); });
  };
  if (resource_type == kTopicResource) return metadata::is_own_topic_config(name);
  if (resource_type == kGroupResource)
    return starts_with_any({metadata::kShareOrdered, "share.release.", "errors.deadletterqueue."});
  return name == "log.level" || name == metadata::kBackoffMaxOfBroker ||
         !starts_with_any({"auto.create.", "compression.", "connections.", "default.", "follower.", "group.",
                           "leader.", "log.", "max.connections", "message.", "min.insync.", "num.",
                           "transaction."});
}

// Kontiki chooses these settings of Kafka when it makes a queue and the topic of its dead letters.
bool is_part_of_queue(const metadata::Configs& stored, std::string_view name) {
  return (name == "retention.ms" || name == "segment.bytes" || name == "max.message.bytes") &&
         (metadata::is_queue(stored) || metadata::takes_results(stored) ||
          metadata::topic_config_value(stored, metadata::kTakesDeadLetters) == "true");
}

// DescribeConfigs reports it as a default or leaves it out, so no tool sees it as set.
bool is_shown_as_default(const metadata::Configs::value_type& setting) {
  if (metadata::is_note(setting.first)) return true;
  return setting.first == metadata::kKeyPartitioner && metadata::is_default_partitioner(setting.second);
}

bool is_named_in(const std::vector<ConfigChange>& changes, const std::string& name) {
  return std::ranges::find(changes, name, &ConfigChange::name) != changes.end();
}

// A form sends values as it has read them. Kafka UI does so even in its deletions.
bool repeats_value(const metadata::Configs& stored, const ConfigChange& change) {
  if (const auto now = stored.find(change.name); now != stored.end())
    return !now->second.empty() && change.value == now->second;
  const metadata::TopicConfig* config = metadata::find_topic_config(change.name);
  return !change.is_deletion() && config != nullptr && change.value == config->default_value;
}

// The tool has deleted each stored setting that is missing in its own list. Such a request names all of Kontiki's
// settings and some of Kafka's. A person who resets one setting and changes another also writes such a request, but
// repeats no value.
bool is_written_out_replacement(std::int8_t resource_type, const metadata::Configs& stored,
                                const std::vector<ConfigChange>& asked) {
  for (const auto& setting : stored)
    if (is_kontikis(resource_type, setting.first) && !is_shown_as_default(setting) &&
        !is_named_in(asked, setting.first))
      return false;
  bool names_kafkas = false, repeats = false;
  int own_deletions = 0;
  for (const ConfigChange& change : asked) {
    const bool is_own = is_kontikis(resource_type, change.name);
    names_kafkas = names_kafkas || !is_own;
    repeats = repeats || repeats_value(stored, change);
    if (is_own && change.is_deletion() && stored.contains(change.name)) ++own_deletions;
  }
  return names_kafkas && (repeats || own_deletions > 1);
}

// Whether a topic with the settings `all` would have another value if it stored none.
bool differs_when_missing(const metadata::Configs& all, std::string_view name) {
  if (name == metadata::kKeyPartitioner) return true;
  if (name == "retention.unfinished" &&
      metadata::topic_config_value(all, metadata::kTakesDeadLetters) == "true")
    return true;
  return metadata::is_queue(all) && (name == metadata::kQueueDeadLetters || name == "retention.unfinished" ||
                                     name == metadata::kRetentionFinished);
}

}  // namespace

MeantChanges as_meant(std::int8_t resource_type, const metadata::Configs& stored,
                      std::vector<ConfigChange> asked, EditKind kind) {
  MeantChanges meant{.changes = std::move(asked)};
  std::erase_if(meant.changes,
                [](const ConfigChange& one) { return one.is_deletion() && metadata::is_note(one.name); });
  const bool is_written_out =
      kind == EditKind::kOfTool && is_written_out_replacement(resource_type, stored, meant.changes);
  for (const auto& setting : stored) {
    const std::string& name = setting.first;
    if (is_shown_as_default(setting)) continue;
    const bool stays = is_kontikis(resource_type, name) ||
                       (resource_type == kTopicResource && is_part_of_queue(stored, name));
    const auto deletes_it = [&](const ConfigChange& one) { return one.name == name && one.is_deletion(); };
    if (is_written_out && stays && std::erase_if(meant.changes, deletes_it) > 0) meant.spared.push_back(name);
    if (kind != EditKind::kReplacement || is_named_in(meant.changes, name)) continue;
    if (stays)
      meant.spared.push_back(name);
    else
      meant.changes.push_back({name, std::nullopt, static_cast<std::int8_t>(ConfigOperation::kDelete)});
  }
  return meant;
}

void drop_copied_defaults(const metadata::Configs& stored, metadata::Configs& set) {
  metadata::Configs all = set;
  all.insert(stored.begin(), stored.end());
  const auto drop = [&](const auto& is_chosen) {
    for (const metadata::TopicConfig& config : metadata::topic_configs()) {
      const std::string name(config.name);
      if (!is_chosen(config) || stored.contains(name) || differs_when_missing(all, name) ||
          metadata::topic_config_value(set, name) != config.default_value)
        continue;
      set.erase(name);
      all.erase(name);
    }
  };
  if (set.size() > kChosenSettingsMax || all.size() > kRoomySettingsMax)
    drop([](const metadata::TopicConfig& config) { return metadata::is_own_topic_config(config.name); });
  // Kafka's other settings stay, because a stored value comes before the default of the brokers.
  if (all.size() > kRoomySettingsMax)
    drop([](const metadata::TopicConfig& config) { return metadata::is_inert_topic_config(config.name); });
}

}  // namespace kontiki::broker
