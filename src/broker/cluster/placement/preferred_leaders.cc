#include "broker/cluster/placement/preferred_leaders.h"

#include "broker/cluster/cluster_view.h"
#include "broker/replicas/partition_host.h"
#include "broker/replicas/replica_host.h"
#include "broker/replicas/replicas.h"
#include "broker/shard/shard_context.h"

#include <utility>

namespace kontiki::broker {

void PreferredLeaders::brokers_changed(const std::vector<NodeId>& came_or_went) {
  for (const NodeId broker : came_or_went) {
    Deadlines::Id& quiet = quiet_[broker];
    shard_.deadlines().cancel(quiet);
    quiet = shard_.deadlines().after(kQuietUs, [this, broker] {
      quiet_.erase(broker);
      look(broker);
    });
  }
}

void PreferredLeaders::round_later() {
  shard_.deadlines().after(kRoundUs, [this] {
    look(std::nullopt);
    round_later();
  });
}

void PreferredLeaders::look(std::optional<NodeId> preferred) {
  const bool is_idle = left_.empty();
  for (const LogId log_id : shard_.replicas().leads())
    if (!preferred || preferred_of(log_id) == preferred) left_.push_back(log_id);
  if (is_idle && !left_.empty()) turn();
}

void PreferredLeaders::turn() {
  for (std::size_t offered = 0; offered < kPerTurnMax && !left_.empty(); left_.pop_back())
    if (offer(left_.back())) ++offered;
  if (!left_.empty()) shard_.deadlines().after(kTurnUs, [this] { turn(); });
}

// None while the members change, which comes first.
std::optional<NodeId> PreferredLeaders::preferred_of(LogId log_id) const {
  const auto ref = shard_.cluster().partition(log_id);
  if (!ref || ref->info().reassignment) return std::nullopt;
  return ref->info().replicas.front();
}

bool PreferredLeaders::offer(LogId log_id) {
  ReplicaHost* host = shard_.replicas().replica(log_id);
  const auto preferred = preferred_of(log_id);
  if (host == nullptr || !host->leads() || !preferred) return false;
  if (*preferred == shard_.self() || quiet_.contains(*preferred) ||
      !view_of(shard_).keeps_up(log_id, *preferred))
    return false;
  if (is_held_back(log_id)) return false;
  host->replica()->transfer_leader(*preferred);
  return true;
}

bool PreferredLeaders::is_held_back(LogId log_id) {
  const PartitionHost* partition = shard_.host(log_id);
  const std::int64_t lock_ms = partition == nullptr ? 0 : partition->share_lock_ms();
  const bool has_waited = held_back_.erase(log_id) != 0;
  if (lock_ms == 0 || has_waited) return false;
  held_back_.insert(log_id);
  shard_.deadlines().after(lock_ms * 1000, [this, log_id] { offer(log_id); });
  return true;
}

}  // namespace kontiki::broker
