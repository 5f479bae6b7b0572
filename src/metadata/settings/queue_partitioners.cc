#include "metadata/settings/queue_partitioners.h"

#include "metadata/settings/queue_rules.h"
#include "metadata/settings/topic_configs.h"

#include <fmt/format.h>

#include <algorithm>

namespace kontiki::metadata {
namespace {

bool orders_across_partitions(const Configs& configs, std::size_t partitions) {
  return partitions > 1 && topic_config_value(configs, kQueueEnable) == "true" &&
         topic_config_value(configs, kQueueOrdered) == "true";
}

}  // namespace

std::vector<std::string_view> partitioners_of_queue(const Configs& configs, std::size_t partitions) {
  if (!orders_across_partitions(configs, partitions)) return {};
  return allowed_partitioners(configs);
}

std::vector<std::string_view> allowed_partitioners(const Configs& configs) {
  std::vector<std::string_view> names;
  for (std::string_view rest = readable_topic_config(configs, kQueuePartitioners); !rest.empty();) {
    names.push_back(rest.substr(0, rest.find(',')));
    rest.remove_prefix(std::min(names.back().size() + 1, rest.size()));
  }
  if (std::ranges::count(names, kAnyPartitioner) > 0) names.clear();
  return names;
}

OrderRisk order_risk(const Configs& before, const Configs& after, std::size_t partitions) {
  if (!orders_across_partitions(before, partitions) || !orders_across_partitions(after, partitions))
    return OrderRisk::kNone;
  const auto old_names = partitioners_of_queue(before, partitions);
  const auto new_names = partitioners_of_queue(after, partitions);
  if (old_names.empty() && new_names.empty() && key_partitioner_of(before) == key_partitioner_of(after))
    return OrderRisk::kNone;
  if (old_names.empty() || new_names.empty()) return OrderRisk::kUnchecked;
  const auto is_old = [&](std::string_view name) { return std::ranges::count(old_names, name) > 0; };
  return std::ranges::all_of(new_names, is_old) ? OrderRisk::kNone : OrderRisk::kOtherRule;
}

std::optional<std::string> check_own_partitioner(const Configs& configs, const Configs& set,
                                                 std::size_t partitions) {
  if (!set.contains(std::string(kKeyPartitioner)) && !set.contains(std::string(kQueuePartitioners)))
    return std::nullopt;
  const std::string_view own = key_partitioner_of(configs);
  const std::string_view list = readable_topic_config(configs, kQueuePartitioners);
  // Another topic than a queue has a shorter list only for an ordered subscription.
  const bool has_jobs = topic_config_value(configs, kQueueEnable) == "true";
  const bool obeys_list = has_jobs ? orders_across_partitions(configs, partitions) : partitions > 1;
  if (!obeys_list || allowed_partitioners(configs).empty() || list == kAllPartitioners || list.contains(own))
    return std::nullopt;
  return fmt::format(
      "{} is {}, but {} allows only {}, so the {} of Kontiki's own writers: set both, while {}",
      kKeyPartitioner, own, kQueuePartitioners, list,
      has_jobs ? "queue would refuse the jobs" : "topic would refuse the events",
      has_jobs ? "the queue has no unfinished jobs" : "its ordered subscriptions have no unfinished events");
}

}  // namespace kontiki::metadata
