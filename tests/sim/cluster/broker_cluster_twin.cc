// BrokerCluster: a second process with the id and the old disk of a node.
#include "sim/cluster/broker_cluster.h"
#include "sim/cluster/process_exit.h"
#include "sim/disk_copy.h"

#include <utility>

namespace kontiki::sim {

void BrokerCluster::split_off_twin(std::size_t i) {
  CHECK(twin_ == nullptr);
  const Uuid folder = broker(i).node().incarnation();
  crash(i);
  if (twin_node_ == nullptr) {
    twin_node_ = &sim_.add_node(kTwinHost, options_.shards);
    twin_node_->clock().jump_wall_ms(sim_.now_us() / 1000);  // a new node's clock shows the start of the run
  }
  twin_node_->disk().wipe();
  put_back(twin_node_->disk(), copy_of(node(i).disk()));
  node(i).disk().wipe();
  if (!twin_node_->running()) twin_node_->start();
  ++starts_;
  broker::BrokerOptions options = options_of(i);
  options.kafka.host = options.peer.host = kTwinHost;
  try {
    auto started = broker::Broker::start(twin_node_->clock(), twin_node_->disk(), twin_node_->network(),
                                         twin_node_->executors(), std::move(options));
    if (started) twin_ = std::move(*started);
  } catch (const ProcessExit&) {
    twin_ = nullptr;  // the disk had damage that no start has met yet
  }
  // With such damage it may also have become another folder. It would be an old copy then, and no twin.
  if (twin_ == nullptr || twin_->node().incarnation() != folder) end_twin();
}

void BrokerCluster::end_twin() {
  if (twin_node_ != nullptr && twin_node_->running()) twin_node_->crash();
  twin_.reset();
}

}  // namespace kontiki::sim
