#include "broker/shard_broker.h"

#include "broker/replicas/coordinator_host.h"
#include "broker/replicas/partition_host.h"
#include "broker/replicas/transaction_host.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace kontiki::broker {

ShardBroker::ShardBroker(ClusterNode& broker, ConnectionQuota& quota, std::size_t number)
    : ClientShard(broker, quota, number) {
  for (const LogId log_id : raft_.orphans()) recovered_.insert(log_id);
}

ShardBroker::~ShardBroker() = default;

void ShardBroker::set_alive(std::vector<NodeId> alive) {
  const bool is_loss = !std::ranges::includes(alive, alive_);
  std::vector<NodeId> came_or_went;
  std::ranges::set_symmetric_difference(alive, alive_, std::back_inserter(came_or_went));
  if (!came_or_went.empty()) preferred_leaders_.brokers_changed(came_or_went);
  alive_ = std::move(alive);
  if (is_loss) elections().begin();
}

void ShardBroker::begin() {
  upkeep();
  preferred_leaders_.begin();
  due_clock().begin();
}

void ShardBroker::upkeep() {
  const std::int64_t steady_ms = clock().monotonic_us() / 1000;
  for (const auto& [id, host] : hosts_) host.replica->upkeep(steady_ms);
  deadlines_.after(60'000'000, [this] { upkeep(); });
}

Metrics ShardBroker::collect() {
  Metrics all = metrics_;
  connections().count(all);
  all.fetch_waiters = fetches_under_way();
  all.fetch_sessions = sessions().size();
  all.groups = raft_.replica_count();
  all.replicas_in_doubt = raft_.replicas_in_doubt();
  for (const auto& [id, host] : hosts_) {
    const multiraft::Leadership* known = leaders().find(id);
    if (leader_of(id).node == kNoNode) ++all.partitions_offline;
    if (!host.replica->leads()) continue;
    if (const auto* coordinator = dynamic_cast<const CoordinatorHost*>(host.replica.get()))
      all.consumer_groups += coordinator->groups().all().size();
    ++all.partitions_led;
    if (host.partition != nullptr) host.partition->count(all.share);
    const auto ref = cluster_.partition(id);
    if (ref && known != nullptr && known->in_sync.size() < ref->info().target().size())
      ++all.under_replicated;
  }
  const auto storage = raft_.storage_stats();
  all.wal_bytes = storage.wal_bytes;
  all.wal_files = storage.wal_files;
  all.kept_files = storage.kept_files;
  all.kept_bytes = storage.kept_bytes;
  all.wal_flushes = storage.flushes;
  all.wal_flushed_bytes = storage.flushed_bytes;
  all.open_files = storage.open_files;
  all.tail_bytes = storage.tail_memory_bytes;
  all.flush_times = raft_.flush_times();
  all.commit_times = raft_.commit_times();
  return all;
}

void ShardBroker::stop() {
  if (std::exchange(stopped_, true)) return;
  connections().close_all();
  drop_requests();
  deadlines_.clear();
}

}  // namespace kontiki::broker
