#include "broker/queue/split_keys.h"

#include "broker/replicas/partition_host.h"
#include "broker/shard/live_settings.h"
#include "broker/shard/shard_context.h"
#include "kafka/partitioner.h"
#include "metadata/settings/queue_partitioners.h"
#include "metadata/settings/topic_configs.h"

#include <fmt/format.h>

#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::int64_t kSplitShownUs = 3'600'000'000;

}  // namespace

bool KeyFit::set_partitions(std::size_t partitions) {
  if (std::exchange(partitions_, partitions) == partitions) return false;
  fitting_ = kAllFit;
  return std::exchange(has_keys_, false);
}

bool KeyFit::add(Bytes key, std::int32_t partition) {
  using enum kafka::Partitioner;
  // librdkafka takes an empty key for none, and sends it to any partition.
  if (partitions_ == 0 || key.empty()) return true;
  has_keys_ = true;
  for (const kafka::Partitioner one : {kMurmur2, kCrc32, kFnv1a})
    if (const unsigned bit = 1U << std::to_underlying(one);
        (fitting_ & bit) != 0 && kafka::partition_of_key(one, key, partitions_) != partition)
      fitting_ &= ~bit;
  if (fitting_ != 0) return true;
  fitting_ = kAllFit;
  return false;
}

bool SplitKeys::is_checked(const PartitionHost& host, const std::string& group) const {
  const auto place = shard_.cluster().partition(host.id());
  return place && shard_.cluster().subscriptions_of(place->topic->id).contains(group) &&
         metadata::topic_config_value(place->topic->configs, metadata::kQueuePartitioners) !=
             metadata::kAnyPartitioner &&
         group_settings(shard_.cluster(), group, shard_.options()).is_ordered;
}

void SplitKeys::note(const PartitionHost& host, const std::string& group, Cause cause) {
  const std::int64_t until_us = shard_.clock().monotonic_us() + kSplitShownUs;
  if (const auto known = splits_.find(host.id()); known != splits_.end()) {
    known->second.until_us = until_us;
    return;
  }
  if (!is_checked(host, group)) return;
  splits_[host.id()] = {group, until_us};
  const bool has_grown = cause == Cause::kAddedPartitions;
  shard_.findings().raise(
      {FindingKind::kSplitKeys, kNoNode, host.id(),
       fmt::format("the ordered subscription '{}' may run the events of a key out of order, because {}",
                   group,
                   has_grown ? "the topic has got more partitions while events were unfinished"
                             : "the keys fit no single partitioner"),
       has_grown
           ? std::string("Check the keys that had unfinished events. This finding ends after an hour.")
           : fmt::format(
                 "Give all producers the topic's key.partitioner (for murmur2, librdkafka needs "
                 "partitioner=murmur2_random). Events from before an increase of the partitions also cause "
                 "this. The finding ends an hour after the last such key. If your producers keep each key "
                 "in one partition, run `kontiki topic alter {} --set queue.partitioners=any`.",
                 host.name().topic)});
}

void SplitKeys::upkeep(const PartitionHost& host) {
  const auto known = splits_.find(host.id());
  if (known == splits_.end()) return;
  if (shard_.clock().monotonic_us() >= known->second.until_us || !is_checked(host, known->second.group))
    forget(host.id());
}

void SplitKeys::forget(LogId partition) {
  if (splits_.erase(partition) > 0) shard_.findings().clear(FindingKind::kSplitKeys, kNoNode, partition);
}

}  // namespace kontiki::broker
