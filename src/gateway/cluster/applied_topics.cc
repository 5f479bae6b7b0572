#include "gateway/cluster/applied_topics.h"

#include "base/check.h"
#include "broker/broker.h"
#include "broker/shard/live_settings.h"

#include <utility>

namespace kontiki::gateway {
namespace {

Task<AppliedTopic> read_applied_topic(LocalBroker& local, const std::string& name) {
  return local.ask<AppliedTopic>([name](broker::Broker& broker, const Setter<AppliedTopic>& set) {
    const metadata::Topic* found = broker.shard(0).cluster().topic(name);
    if (found == nullptr) return set({});
    set({found->id, found->partitions.size(), found->configs,
         broker::topic_settings(found->configs, broker.shard(0).options()),
         broker.shard(0).cluster().has_grown(*found), found->partitioner_changes,
         broker.shard(0).cluster().level()});
  });
}

}  // namespace

Task<AppliedTopic> AppliedTopics::find(std::string name) {
  const std::uint64_t changes = broker_.metadata_changes();
  CHECK(changes >= changes_, "the number of changes only rises");
  if (std::exchange(changes_, changes) != changes) known_.clear();
  if (const auto known = known_.find(name); known != known_.end()) co_return known->second;
  AppliedTopic read = co_await read_applied_topic(broker_, name);
  if (read.settings && changes_ == changes) known_.emplace(name, read);
  co_return read;
}

}  // namespace kontiki::gateway
