// ShardBroker: the settings that change while the broker runs. Each shard has its own copy of the options and computes
// it from the same two inputs: the options of the process and the cluster's metadata.

#include "base/log.h"
#include "broker/cluster/cluster_node.h"
#include "broker/replicas/coordinator_host.h"
#include "broker/shard/cluster_values.h"
#include "broker/shard/live_settings.h"
#include "broker/shard_broker.h"
#include "metadata/replay_levels.h"
#include "multiraft/repair/entry_fetcher.h"

#include <algorithm>
#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::int64_t kNotesTimeoutUs = 5'000'000;

void log_changed_settings(const BrokerOptions& before, const BrokerOptions& after) {
  for (const LiveSetting& setting : live_settings())
    if (setting.get(before) != setting.get(after))
      log(LogLevel::kInfo, "The setting {} is now {}{}.", setting.config.name, setting.text(after),
          after.stored_for.contains(setting.config.name) ? ", as stored in the cluster" : "");
}

void warn_of_overruled_settings(const metadata::Cluster& cluster, const BrokerOptions& options) {
  for (const std::string& name : options.pinned)
    if (!options.stored_for.contains(name) &&
        (cluster.configs_of_broker(metadata::kAllBrokers).contains(name) ||
         cluster.configs_of_broker(options.node_id).contains(name)))
      log(LogLevel::kWarning,
          "This broker ignores the value of {} that the cluster stores: a flag or an environment variable sets it.",
          name);
}

}  // namespace

void ShardBroker::set_process_options(const BrokerOptions& options) {
  copy_live_settings(options, process_options_);
  process_options_.given_settings = options.given_settings;
  refresh_settings();
}

void ShardBroker::refresh_settings() {
  if (caught_up_ && !stopped_) follow_settings();
}

bool ShardBroker::has_old_cluster_values() const {
  return caught_up_ && cluster_values(cluster_, process_options_) != cluster_values_;
}

// After a failure, the next round of the StatusBoard tries again.
void ShardBroker::note_own_settings() {
  if (!caught_up_ || stopped_ || is_noting_) return;
  auto notes = next_notes(cluster_, process_options_);
  if (!notes) return;
  is_noting_ = true;
  submit(std::move(*notes), kNotesTimeoutUs, [this](const SubmitResult& result) {
    is_noting_ = false;
    if (result && result->error == metadata::Error::kNone) note_own_settings();
  });
}

void ShardBroker::follow_settings() {
  const BrokerOptions before = options_;
  copy_live_settings(process_options_, options_);
  options_.groups = process_options_.groups;
  apply_stored_settings(cluster_, options_);
  const ClusterValues values_before =
      std::exchange(cluster_values_, cluster_values(cluster_, process_options_));
  const std::vector<std::string_view> overruled = apply_cluster_values(cluster_, cluster_values_, options_);
  for (const LogId id : replicas_.coordinators())
    replicas_.coordinator(id)->set_offsets_retention(options_.groups);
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
  for (const std::string_view name : overruled)
    if (!std::ranges::contains(values_before, *cluster_values_.find(name)))
      log(LogLevel::kInfo,
          "This broker uses the cluster's value of {}, and not its own. To change it, give all brokers the new value.",
          name);
  note_own_settings();
}

}  // namespace kontiki::broker
