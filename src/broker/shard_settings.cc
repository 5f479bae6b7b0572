// ShardBroker: the settings that change while the broker runs. Each shard has its own copy of the options and computes
// it from the same two inputs: the options of the process and the cluster's metadata.

#include "base/log.h"
#include "broker/cluster/cluster_node.h"
#include "broker/shard/live_settings.h"
#include "broker/shard_broker.h"
#include "metadata/replay_levels.h"
#include "multiraft/repair/entry_fetcher.h"

namespace kontiki::broker {
namespace {

void log_changed_settings(const BrokerOptions& before, const BrokerOptions& after) {
  for (const LiveSetting& setting : live_settings())
    if (setting.get(before) != setting.get(after))
      log(LogLevel::kInfo, "The setting {} is now {}{}.", setting.config.name, setting.text(after),
          after.stored_for.contains(setting.config.name) ? ", as stored in the cluster" : "");
}

void warn_of_overruled_settings(const metadata::Cluster& cluster, const BrokerOptions& options) {
  for (const std::string& name : options.pinned)
    if (cluster.configs_of_broker(metadata::kAllBrokers).contains(name) ||
        cluster.configs_of_broker(options.node_id).contains(name))
      log(LogLevel::kWarning,
          "This broker ignores the value of {} that the cluster stores: a flag or an environment variable sets it.",
          name);
}

}  // namespace

void ShardBroker::set_process_options(const BrokerOptions& options) {
  copy_live_settings(options, process_options_);
  if (caught_up_ && !stopped_) follow_settings();
}

void ShardBroker::follow_settings() {
  const BrokerOptions before = options_;
  copy_live_settings(process_options_, options_);
  apply_stored_settings(cluster_, options_);
  broker_.metadata_changes().add();
  raft_.set_learner_bytes_per_second(learner_rate(options_));
  raft_.set_erase_ms(options_.erase_within_ms);
  raft_.entry_fetcher().set_scrub(
      {.period_ms = options_.scrub_every_ms,
       .bytes_per_second_max = static_cast<std::uint64_t>(options_.scrub_bytes_per_second) / shard_count(),
       .may_save_marks = [this] { return cluster_.level() >= metadata::kLevelOfScrubbing; }});
  if (options_.topic_defaults != before.topic_defaults ||
      options_.default_cleanup_policy != before.default_cleanup_policy)
    for (const auto& [name, topic] : cluster_.topics()) configure(topic);
  if (number_ != 0) return;
  quota().set_limits(options_.limits.connections_max, options_.limits.connections_per_host_max);
  if (options_.set_log_level != nullptr) options_.set_log_level(options_.log_level);
  log_changed_settings(before, options_);
  warn_of_overruled_settings(cluster_, options_);
}

}  // namespace kontiki::broker
