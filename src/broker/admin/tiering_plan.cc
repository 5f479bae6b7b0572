#include "broker/admin/tiering_plan.h"

#include "broker/shard/live_settings.h"
#include "env/object_store.h"
#include "metadata/settings/topic_configs.h"
#include "metadata/tiering.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <tuple>
#include <utility>

namespace kontiki::broker {
namespace {

std::optional<std::string> why_no_tiering(const metadata::Cluster& cluster, const BrokerOptions& options) {
  const std::string& named = cluster.tiering().bucket;
  if (options.tier.store == nullptr || (!named.empty() && named != options.tier.store->address()))
    return fmt::format(
        "{}=true needs the cluster's bucket, which broker {} lacks. Start every broker with --bucket {}.",
        metadata::kRemoteStorage, options.node_id.value, named.empty() ? "s3://NAME/PREFIX" : named);
  return std::nullopt;
}

}  // namespace

AdminResult<void> check_tiering_here(const metadata::Cluster& cluster, const BrokerOptions& options,
                                     const metadata::Configs& before, const metadata::Configs& after) {
  std::optional<std::string> message = metadata::check_tiering(before, after);
  if (!message && metadata::is_tiered(after) && !metadata::is_tiered(before)) {
    message = why_no_tiering(cluster, options);
    if (!message && options.default_cleanup_policy != CleanupPolicy::kDelete &&
        !after.contains("cleanup.policy"))
      message =
          "A tiered topic does not follow the brokers' log.cleanup.policy. Set its cleanup.policy, too.";
  }
  for (const std::string_view name : {metadata::kLocalRetentionMs, metadata::kLocalRetentionBytes})
    if (!message && !metadata::is_tiered(after) && metadata::topic_config_value(after, name) != "-2")
      message = fmt::format("{} needs {}=true. Without it, all records are kept on the brokers themselves.",
                            name, metadata::kRemoteStorage);
  if (message) return refused(kafka::ErrorCode::kInvalidConfig, std::move(*message));
  return {};
}

AdminResult<void> check_local_limits(const BrokerOptions& options, const metadata::Configs& before,
                                     const metadata::Configs& after) {
  if (!metadata::is_tiered(after)) return {};
  const metadata::TopicSettings limits = topic_settings(after, options);
  const auto changes = [&](std::string_view name) {
    return metadata::topic_config_value(before, name) != metadata::topic_config_value(after, name) ||
           before.contains(std::string(name)) != after.contains(std::string(name));
  };
  for (const auto& [local_name, local, whole_name, whole] :
       {std::tuple(metadata::kLocalRetentionMs, limits.local_retention_ms, "retention.ms",
                   limits.retention_ms),
        std::tuple(metadata::kLocalRetentionBytes, limits.local_retention_bytes, "retention.bytes",
                   limits.retention_bytes)}) {
    const bool lowers_whole = metadata::is_tiered(before) && changes(whole_name);
    if (whole >= 0 && local > whole && changes(local_name) && !lowers_whole)
      return refused(
          kafka::ErrorCode::kInvalidConfig,
          fmt::format("{0}={1} is above {2}={3}, which deletes messages from the disks and from the "
                      "bucket. Raise {2}, or lower {0}.",
                      local_name, local, whole_name, whole));
  }
  return {};
}

// A copy that is tiered stays so. A setting of the source that would not go with that is left out instead.
void leave_out_unfit_tiering(const metadata::Cluster& cluster, const BrokerOptions& options,
                             const metadata::Configs& present, metadata::ChangeCopy& command,
                             std::vector<std::string>& left_out) {
  if (check_tiering_here(cluster, options, present, metadata::changed(present, command))) return;
  const auto leave_out = [&](const std::string& name) {
    if (command.set.erase(name) + std::erase(command.remove, name) > 0) left_out.push_back(name);
  };
  if (!metadata::is_tiered(present)) {
    for (const auto& config : metadata::tiering_configs()) leave_out(std::string(config.name));
    return;
  }
  const metadata::ChangeCopy wanted = command;
  for (const auto& [name, value] : wanted.set)
    if (metadata::check_tiering(
            present, metadata::changed(present, metadata::SetTopicConfigs{{}, {{name, value}}, {}})))
      leave_out(name);
  for (const std::string& name : wanted.remove)
    if (metadata::check_tiering(present,
                                metadata::changed(present, metadata::SetTopicConfigs{{}, {}, {name}})))
      leave_out(name);
}

}  // namespace kontiki::broker
