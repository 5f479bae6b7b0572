#include "broker/api/queues/unsent_records.h"

#include "broker/queue/share_host.h"
#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"

#include <algorithm>
#include <utility>

namespace kontiki::broker {
namespace {

void give_back_unsent(ShardContext& shard, const std::string& group, const std::string& member,
                      const SharePartition& partition, const std::vector<share::Part>& acquired) {
  const metadata::Topic* topic = shard.cluster().topic(partition.topic);
  if (topic == nullptr) return;
  share::Verdicts verdicts{.member = member, .kind = share::VerdictKind::kGiveBack, .keeps_place = true};
  for (const share::Part& part : acquired)
    for (Offset offset = part.first; offset <= part.last; offset = offset + 1)
      verdicts.records.push_back({offset, part.deliveries});
  std::ranges::sort(verdicts.records, {}, &share::Verdicts::Record::offset);
  const LogId id = topic->partitions.at(static_cast<std::size_t>(partition.partition)).log_id;
  shard.post_to_shard(shard.shard_of(id), [id, group, said = std::move(verdicts)](ShardContext& at) mutable {
    PartitionHost* host = at.host(id);
    if (ShareHost* sharing = host == nullptr ? nullptr : host->share())
      sharing->rule(group, std::move(said), [](kafka::ErrorCode, const std::vector<share::Ruling>&) {});
  });
}

}  // namespace

std::move_only_function<void()> giving_back(ShardContext& shard, const std::string& group,
                                            const std::string& member,
                                            const std::vector<SharePlace>& places) {
  std::vector<std::pair<SharePartition, std::vector<share::Part>>> locked;
  for (const SharePlace& place : places)
    if (place.error == kafka::ErrorCode::kNone && !place.answer.acquired.empty())
      locked.emplace_back(place.partition, place.answer.acquired);
  if (locked.empty()) return nullptr;
  return [&shard, group, member, all = std::move(locked)] {
    for (const auto& [partition, acquired] : all) give_back_unsent(shard, group, member, partition, acquired);
  };
}

}  // namespace kontiki::broker
