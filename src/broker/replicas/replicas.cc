#include "broker/replicas/replicas.h"

#include "metadata/names.h"

namespace kontiki::broker {

const Replicas::Hosted& Replicas::find(LogId log_id) const {
  const auto at = hosts_.find(log_id);
  return at == hosts_.end() ? none_ : at->second;
}

std::unique_ptr<ReplicaHost> Replicas::take(LogId log_id) {
  auto taken = hosts_.extract(log_id);
  return taken.empty() ? nullptr : std::move(taken.mapped().replica);
}

std::vector<LogId> Replicas::leads() const {
  std::vector<LogId> found;
  for (const auto& [id, host] : hosts_)
    if (host.replica->leads()) found.push_back(id);
  return found;
}

std::vector<LogId> Replicas::coordinators() const {
  std::vector<LogId> found;
  const metadata::Topic* topic = cluster_.topic(metadata::kGroupsTopic);
  if (topic == nullptr) return found;
  for (const auto& partition : topic->partitions)
    if (hosts_.contains(partition.log_id)) found.push_back(partition.log_id);
  return found;
}

}  // namespace kontiki::broker
