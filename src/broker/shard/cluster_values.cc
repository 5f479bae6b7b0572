#include "broker/shard/cluster_values.h"

#include "broker/shard/live_settings.h"
#include "metadata/levels.h"
#include "metadata/settings/notes.h"

#include <algorithm>
#include <charconv>
#include <span>
#include <string>
#include <utility>

namespace kontiki::broker {
namespace {

struct DeletingSetting {
  std::string_view name;
  std::int64_t built_in;
  std::int64_t (*get)(const BrokerOptions&);
  void (*set)(BrokerOptions&, std::int64_t);
  // The result deletes only what both values would.
  std::int64_t (*gentler)(std::int64_t, std::int64_t);

  std::string note() const { return std::string(metadata::kNotePrefix).append(name); }
  bool keeps_more_than_built_in(std::int64_t value) const { return gentler(value, built_in) != built_in; }
};

// A negative number is no limit.
std::int64_t higher_limit(std::int64_t a, std::int64_t b) {
  return a < 0 || b < 0 ? -1 : std::max(a, b);
}

std::int64_t gentler_policy(std::int64_t a, std::int64_t b) {
  const auto both = static_cast<std::int64_t>(CleanupPolicy::kCompactAndDelete);
  if (a == b || b == both) return a;
  return a == both ? b : static_cast<std::int64_t>(CleanupPolicy::kNone);
}

// Returns the longest time for which an unused offset stays.
std::int64_t life_of_offsets(const BrokerOptions& options) {
  return std::max(options.groups.offsets_retention_ms, options.groups.lingering_ms);
}

void set_life_of_offsets(BrokerOptions& options, std::int64_t ms) {
  const bool is_built_in = ms == group::kLingeringOffsetsMs;
  options.groups.offsets_retention_ms = is_built_in ? group::Config().offsets_retention_ms : ms;
  options.groups.lingering_ms = is_built_in ? ms : 0;
}

std::span<const DeletingSetting> deleting_settings() {
  static const std::vector<DeletingSetting> kTable = [] {
    const BrokerOptions built_in;
    const auto live = [&](std::string_view name, decltype(DeletingSetting::gentler) gentler) {
      const LiveSetting& setting = *find_live_setting(name);
      return DeletingSetting{name, setting.get(built_in), setting.get, setting.set, gentler};
    };
    return std::vector<DeletingSetting>{
        live("log.retention.ms", higher_limit),
        live("log.retention.bytes", higher_limit),
        live("log.cleanup.policy", gentler_policy),
        // With LogAppendTime, no producer's timestamp makes a message expire early.
        live("log.message.timestamp.type", higher_limit),
        live("group.share.delivery.count.limit", higher_limit),
        {"offsets.retention.minutes", group::kLingeringOffsetsMs, life_of_offsets, set_life_of_offsets,
         higher_limit}};
  }();
  return kTable;
}

std::optional<std::int64_t> noted_value(const metadata::Cluster& cluster, NodeId broker,
                                        const DeletingSetting& setting) {
  const metadata::Configs& stored = cluster.configs_of_broker(broker);
  const auto note = stored.find(setting.note());
  if (note == stored.end()) return std::nullopt;
  const std::string& text = note->second;
  std::int64_t value = 0;
  if (std::from_chars(text.data(), text.data() + text.size(), value).ec != std::errc()) return std::nullopt;
  return value;
}

std::optional<std::int64_t> given_value(const BrokerOptions& process, const DeletingSetting& setting) {
  return process.given_settings.contains(setting.name) ? std::optional(setting.get(process)) : std::nullopt;
}

// `own` takes the place of the note of the broker `self`. The value that holds so far yields only to a majority.
// A broker that joins without a flag therefore changes nothing.
std::optional<std::int64_t> common_value(const metadata::Cluster& cluster, const DeletingSetting& setting,
                                         NodeId self, std::optional<std::int64_t> own) {
  std::optional<std::int64_t> gentlest;
  // Seeds that have not registered yet count too.
  std::size_t brokers = std::max(cluster.founders(), cluster.nodes().size()) - cluster.nodes().size();
  std::size_t with_value = 0;
  for (const auto& [id, node] : cluster.nodes()) {
    if (cluster.is_gone(id)) continue;
    ++brokers;
    const std::optional<std::int64_t> value = id == self ? own : noted_value(cluster, id, setting);
    if (!value) continue;
    ++with_value;
    gentlest = setting.gentler(gentlest.value_or(*value), *value);
  }
  const std::optional<std::int64_t> remembered = noted_value(cluster, metadata::kAllBrokers, setting);
  // An operator who removes a strict limit from all brokers wants to keep more data.
  if (!gentlest)
    return remembered && setting.keeps_more_than_built_in(*remembered) ? remembered : std::nullopt;
  if (2 * with_value > brokers) return gentlest;
  return setting.gentler(*gentlest, remembered.value_or(setting.built_in));
}

void change_note(const metadata::Cluster& cluster, const DeletingSetting& setting,
                 std::optional<std::int64_t> value, metadata::SetBrokerConfigs& command) {
  if (value == noted_value(cluster, command.node, setting)) return;
  if (value)
    command.set[setting.note()] = std::to_string(*value);
  else
    command.remove.push_back(setting.note());
}

// Returns true if the cluster stores a value for all brokers that deletes no more than `value`. `options` then has it.
bool takes_stored_value(const metadata::Cluster& cluster, const DeletingSetting& setting, std::int64_t value,
                        BrokerOptions& options) {
  const metadata::Configs& all = cluster.configs_of_broker(metadata::kAllBrokers);
  const auto stored = all.find(std::string(setting.name));
  const LiveSetting* live = find_live_setting(setting.name);
  if (stored == all.end() || live == nullptr) return false;
  const std::int64_t before = setting.get(options);
  if (live->set_text(options, stored->second) &&
      setting.gentler(value, setting.get(options)) == setting.get(options)) {
    options.stored_for[stored->first] = metadata::kAllBrokers;
    return true;
  }
  setting.set(options, before);
  return false;
}

}  // namespace

ClusterValues cluster_values(const metadata::Cluster& cluster, const BrokerOptions& process) {
  ClusterValues values;
  if (cluster.level() < metadata::kLevelOfClusterValues) return values;
  for (const DeletingSetting& setting : deleting_settings()) {
    std::optional<std::int64_t> own = given_value(process, setting);
    // The cluster may not have remembered the value of the last start yet.
    if (const auto last = noted_value(cluster, process.node_id, setting);
        !own && last && setting.keeps_more_than_built_in(*last))
      own = last;
    if (const auto value = common_value(cluster, setting, process.node_id, own))
      values[setting.name] = *value;
  }
  return values;
}

std::vector<std::string_view> apply_cluster_values(const metadata::Cluster& cluster,
                                                   const ClusterValues& values, BrokerOptions& options) {
  std::vector<std::string_view> overruled;
  for (const DeletingSetting& setting : deleting_settings()) {
    const auto value = values.find(setting.name);
    if (value == values.end() || options.stored_for.contains(setting.name)) continue;
    if (takes_stored_value(cluster, setting, value->second, options)) continue;
    if (value->second == setting.get(options)) continue;
    setting.set(options, value->second);
    overruled.push_back(setting.name);
  }
  return overruled;
}

// The cluster remembers a value before a broker takes its note of that value back.
std::optional<metadata::SetBrokerConfigs> next_notes(const metadata::Cluster& cluster,
                                                     const BrokerOptions& process) {
  if (cluster.level() < metadata::kLevelOfClusterValues) return std::nullopt;
  metadata::SetBrokerConfigs remembered{.node = metadata::kAllBrokers, .set = {}, .remove = {}};
  metadata::SetBrokerConfigs own{.node = process.node_id, .set = {}, .remove = {}};
  for (const DeletingSetting& setting : deleting_settings()) {
    std::optional<std::int64_t> value = common_value(cluster, setting, kNoNode, std::nullopt);
    if (value == setting.built_in) value.reset();
    change_note(cluster, setting, value, remembered);
    change_note(cluster, setting, given_value(process, setting), own);
  }
  if (!remembered.set.empty() || !remembered.remove.empty()) return remembered;
  if (!own.set.empty() || !own.remove.empty()) return own;
  return std::nullopt;
}

}  // namespace kontiki::broker
