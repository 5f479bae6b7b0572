// ClientShard: one shard with the connections of its clients.
#pragma once

#include "broker/api/request_shard.h"
#include "broker/connections/connection_quota.h"
#include "broker/connections/connections.h"

#include <cstddef>
#include <utility>

namespace kontiki::broker {

class ClientShard : public RequestShard {
 public:
  Connections& connections() { return connections_; }
  ConnectionQuota& quota() { return quota_; }  // the broker's, on shard 0 only
  AnswerBudget& answer_budget() final { return connections_; }
  void enqueue(env::Task task) final { connections_.request_queue().enter(std::move(task)); }

 protected:
  ClientShard(ClusterNode& broker, ConnectionQuota& quota, std::size_t number)
      : RequestShard(broker, number), quota_(quota), connections_(*this) {}
  ~ClientShard() = default;

 private:
  ConnectionQuota& quota_;
  Connections connections_;  // opened once the metadata has caught up
};

}  // namespace kontiki::broker
