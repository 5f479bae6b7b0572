#include "broker/intake/key_places.h"

#include "kafka/partitioner.h"
#include "metadata/key_partitioner.h"
#include "metadata/queue_partitioners.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <string>

namespace kontiki::broker::intake {

std::optional<KeyPlaces> KeyPlaces::of(const metadata::Cluster& cluster, const metadata::Topic& topic) {
  if (cluster.level() < metadata::kLevelOfQueuePartitioners) return std::nullopt;
  auto names = metadata::partitioners_of_queue(topic.configs, topic.partitions.size());
  if (names.empty()) return std::nullopt;
  const auto own = std::ranges::find(names, metadata::key_partitioner_of(topic.configs));
  if (own != names.end()) std::rotate(names.begin(), own, own + 1);
  return KeyPlaces(topic, std::move(names));
}

std::int32_t KeyPlaces::partition_by(std::string_view partitioner, Bytes key) const {
  return kafka::partition_of_key(*kafka::partitioner_named(partitioner), key, topic_->partitions.size());
}

bool KeyPlaces::narrow(Bytes key, std::int32_t partition) {
  const auto differs = [&](std::string_view name) { return partition_by(name, key) != partition; };
  if (std::ranges::all_of(partitioners_, differs)) return false;
  if (partitioners_.size() > 1) std::erase_if(partitioners_, differs);
  return true;
}

std::optional<metadata::SetTopicConfigs> KeyPlaces::change() const {
  if (partitioners_.size() == stored_count_) return std::nullopt;
  const std::string list(metadata::kQueuePartitioners), own(metadata::kKeyPartitioner);
  metadata::SetTopicConfigs command{.id = topic_->id, .set = {}, .remove = {}};
  command.set[list] = fmt::format("{}", fmt::join(partitioners_, ","));
  command.set[own] = partitioners_.front();
  for (const std::string& name : {list, own}) {
    const auto stored = topic_->configs.find(name);
    command.expected[name] = stored == topic_->configs.end() ? "" : stored->second;
  }
  return command;
}

}  // namespace kontiki::broker::intake
