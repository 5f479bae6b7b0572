#include "broker/admin/tiering_plan.h"

#include "env/object_store.h"
#include "metadata/settings/topic_configs.h"
#include "metadata/tiering.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

namespace kontiki::broker {
namespace {

std::optional<std::string> why_no_tiering(const metadata::Cluster& cluster, const BrokerOptions& options) {
  if (cluster.level() < metadata::kLevelOfTiering)
    return metadata::level_refusal(fmt::format("{}=true needs", metadata::kRemoteStorage),
                                   metadata::kLevelOfTiering);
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
