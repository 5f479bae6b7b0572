#include "broker/cluster/cluster_node.h"

#include "base/log.h"

#include <cstdint>
#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::int64_t kWriteAgainUs = 1'000'000;  // the replica of the metadata may be waiting for it

}  // namespace

ClusterNode::ClusterNode(env::Clock& clock, env::Disk& disk, BrokerOptions options)
    : clock_(clock), disk_(disk), options_(std::move(options)) {}

ClusterNode::~ClusterNode() = default;

std::size_t ClusterNode::founders() const {
  const multiraft::SharedRoster& roster = node_->admission().roster();
  return roster == nullptr ? seeds_.size() : roster->seeds;
}

void ClusterNode::keep_number_of_seeds() {
  const auto seeds = joins() ? kJoined : static_cast<std::uint16_t>(founders());
  if (std::exchange(identity_.seeds, seeds) == seeds) return;
  if (const auto written = write_identity(disk_, options_.data_dir, identity_); !written)
    log(LogLevel::kWarning, "{} The next start tries again.", written.error().message);
}

void ClusterNode::keep_cluster_id(const Uuid& id) {
  if (id.is_zero() || known_cluster_.roster != nullptr) return;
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
                        if (is_durable && written.roster != nullptr)
                          node_->admission().set_durable(*written.roster);
                        is_writing_cluster_ = !is_durable || written != known_cluster_;
                        if (!is_writing_cluster_) return;
                        shards_[0]->deadlines().after(is_durable ? 0 : kWriteAgainUs,
                                                      [this] { write_cluster(); });
                      });
}

}  // namespace kontiki::broker
