#include "broker/intake/key_places.h"

#include "kafka/partitioner.h"
#include "metadata/levels.h"
#include "metadata/settings/key_partitioner.h"
#include "metadata/settings/queue_partitioners.h"
#include "metadata/subscriptions.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <functional>
#include <string>

namespace kontiki::broker::intake {

std::optional<KeyPlaces> KeyPlaces::of(const metadata::Cluster& cluster, const metadata::Topic& topic) {
  if (topic.partitions.size() < 2) return std::nullopt;
  const bool orders_events = cluster.level() >= metadata::kLevelOfOrderedTopics &&
                             metadata::has_ordered_subscription(cluster, topic);
  auto names = orders_events ? metadata::allowed_partitioners(topic.configs)
                             : metadata::partitioners_of_queue(topic.configs, topic.partitions.size());
  if (names.empty()) return std::nullopt;
  const auto own = std::ranges::find(names, metadata::key_partitioner_of(topic.configs));
  if (own != names.end()) std::rotate(names.begin(), own, own + 1);
  return KeyPlaces(topic, std::move(names));
}

std::int32_t KeyPlaces::partition_by(std::string_view partitioner, Bytes key) const {
  return kafka::partition_of_key(*kafka::partitioner_named(partitioner), key, topic_->partitions.size());
}

bool KeyPlaces::all_agree_on(Bytes key) const {
  return std::ranges::all_of(std::span(partitioners_).subspan(1), [&](std::string_view name) {
    return partition_by(name, key) == partition_of(key);
  });
}

bool KeyPlaces::follow(std::span<const KeyAtSource> keys) {
  std::vector<std::string_view> likely = partitioners_;
  // A hint that fits none of them is passed over.
  const auto keep = [&](const auto& fits) {
    if (std::ranges::any_of(likely, fits)) std::erase_if(likely, std::not_fn(fits));
  };
  keep([&](std::string_view name) {
    return std::ranges::all_of(keys, [&](const KeyAtSource& one) {
      const std::size_t width = one.topic->partitions.size();
      const auto learned = metadata::partitioners_of_queue(one.topic->configs, width);
      return (learned.empty() || std::ranges::count(learned, name) > 0) &&
             kafka::partition_of_key(*kafka::partitioner_named(name), as_bytes(one.key), width) ==
                 one.partition;
    });
  });
  for (const metadata::Topic* topic : {topic_, keys.front().topic}) {
    const std::string_view chosen = metadata::key_partitioner_of(topic->configs);
    if (!metadata::is_default_partitioner(chosen))
      keep([&](std::string_view name) { return name == chosen; });
  }
  const auto first = std::ranges::find(partitioners_, likely.front());
  std::rotate(partitioners_.begin(), first, first + 1);
  return std::ranges::all_of(keys, [&](const KeyAtSource& one) {
    return std::ranges::all_of(likely, [&](std::string_view name) {
      return partition_by(name, as_bytes(one.key)) == partition_of(as_bytes(one.key));
    });
  });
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
