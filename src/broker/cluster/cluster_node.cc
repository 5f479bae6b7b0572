#include "broker/cluster/cluster_node.h"

#include "base/log.h"

#include <cstdint>
#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::int64_t kWriteAgainUs = 10'000'000;

}  // namespace

ClusterNode::ClusterNode(env::Clock& clock, env::Disk& disk, BrokerOptions options)
    : clock_(clock), disk_(disk), options_(std::move(options)) {}

ClusterNode::~ClusterNode() = default;

void ClusterNode::keep_number_of_seeds() {
  if (joins()) return;  // it has said so from the start
  const auto seeds = static_cast<std::uint16_t>(options_.seeds.size());
  if (std::exchange(identity_.seeds, seeds) == seeds) return;
  if (const auto written = write_identity(disk_, options_.data_dir, identity_); !written)
    log(LogLevel::kWarning, "{} The next start tries again.", written.error().message);
}

void ClusterNode::keep_cluster_id(const Uuid& id) {
  if (id.is_zero()) return;
  node_->set_cluster_id(id);
  keep_cluster({id, known_cluster_.joined});
}

void ClusterNode::keep_joined(const std::vector<multiraft::JoinedBroker>& brokers) {
  KnownCluster cluster{known_cluster_.id, {}};
  for (const multiraft::JoinedBroker& broker : brokers) cluster.joined.push_back({broker.id, broker.address});
  keep_cluster(std::move(cluster));
}

void ClusterNode::keep_cluster(KnownCluster cluster) {
  if (cluster == known_cluster_) return;
  known_cluster_ = std::move(cluster);
  if (!std::exchange(is_writing_cluster_, true)) write_cluster();
}

// In the background: all brokers do it at the same time, and none may be silent meanwhile.
void ClusterNode::write_cluster() {
  write_known_cluster(disk_, options_.data_dir, known_cluster_, shards_[0]->executor(),
                      [this, written = known_cluster_](bool is_durable) {
                        is_writing_cluster_ = !is_durable || written != known_cluster_;
                        if (!is_writing_cluster_) return;
                        shards_[0]->deadlines().after(is_durable ? 0 : kWriteAgainUs,
                                                      [this] { write_cluster(); });
                      });
}

}  // namespace kontiki::broker
