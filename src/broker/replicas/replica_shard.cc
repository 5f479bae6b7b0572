#include "broker/replicas/replica_shard.h"

#include "broker/replicas/coordinator_host.h"
#include "broker/replicas/partition_host.h"
#include "broker/replicas/transaction_host.h"
#include "metadata/names.h"

namespace kontiki::broker {

ReplicaShard::~ReplicaShard() = default;

ReplicaHost* ReplicaShard::replica(LogId log_id) {
  const auto at = hosts_.find(log_id);
  return at == hosts_.end() ? nullptr : at->second.replica.get();
}

PartitionHost* ReplicaShard::host(LogId log_id) {
  const auto at = hosts_.find(log_id);
  return at == hosts_.end() ? nullptr : at->second.partition;
}

CommandHost* ReplicaShard::command_host(LogId log_id) {
  const auto at = hosts_.find(log_id);
  if (at == hosts_.end() || at->second.partition != nullptr) return nullptr;
  return static_cast<CommandHost*>(at->second.replica.get());
}
CoordinatorHost* ReplicaShard::coordinator(LogId log_id) {
  return dynamic_cast<CoordinatorHost*>(command_host(log_id));
}
TransactionHost* ReplicaShard::transaction_host(LogId log_id) {
  return dynamic_cast<TransactionHost*>(command_host(log_id));
}

std::vector<LogId> ReplicaShard::leads() const {
  std::vector<LogId> found;
  for (const auto& [id, host] : hosts_)
    if (host.replica->leads()) found.push_back(id);
  return found;
}

std::vector<LogId> ReplicaShard::coordinators() const {
  std::vector<LogId> found;
  const metadata::Topic* topic = cluster().topic(metadata::kGroupsTopic);
  if (topic == nullptr) return found;
  for (const auto& partition : topic->partitions)
    if (hosts_.contains(partition.log_id)) found.push_back(partition.log_id);
  return found;
}

}  // namespace kontiki::broker
