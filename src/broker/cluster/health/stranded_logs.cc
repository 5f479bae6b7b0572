#include "broker/cluster/health/stranded_logs.h"

#include "broker/cluster/cluster_node.h"
#include "broker/cluster/cluster_view.h"
#include "broker/cluster/health/status_board.h"
#include "broker/shard/shard_context.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace kontiki::broker {
namespace {

std::map<LogId, NodeId> find_stranded(const ClusterView& view, const StatusBoard& board) {
  std::map<NodeId, std::vector<const ReportedFinding*>> losses;
  for (const auto& [id, report] : board.reports())
    for (const ReportedFinding& finding : report.status.findings)
      if (finding.traits.has_lost_vote && board.fresh_report(id) != nullptr) losses[id].push_back(&finding);
  std::map<LogId, NodeId> stranded;
  if (losses.empty() || view.is_cut_off()) return stranded;
  for (const auto& [name, topic] : view.cluster.topics()) {
    TopicPartition place{name, -1};
    // A broker with many such copies names only the first ones.
    const auto has_lost = [&](NodeId id) {
      return std::ranges::any_of(
          losses[id], [&](const ReportedFinding* one) { return one->more > 0 || one->partition == place; });
    };
    for (const metadata::PartitionInfo& info : topic.partitions) {
      ++place.partition;
      if (!view.is_led(info.log_id) &&
          2 * std::ranges::count_if(info.replicas, has_lost) >= std::ssize(info.replicas))
        stranded.emplace(info.log_id, *std::ranges::find_if(info.replicas, has_lost));
    }
  }
  return stranded;
}

}  // namespace

void StrandedLogs::look(ShardContext& first) {
  auto lasting = find_stranded(view_of(first), first.broker().status_board());
  const auto before = std::exchange(found_, lasting);
  std::erase_if(lasting, [&](const auto& one) { return !before.contains(one.first); });
  if (std::exchange(told_, lasting) == lasting) return;
  for (std::size_t i = 0; i < first.shard_count(); ++i)
    first.to_shard(i, [lasting](ShardContext& at) { at.set_stranded(lasting); });
}

}  // namespace kontiki::broker
