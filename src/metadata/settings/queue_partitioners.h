// The topic setting queue.partitioners: the rules by which the keys of an ordered queue, or of a topic with an ordered
// subscription, may be placed. The brokers shorten the list as jobs arrive. See docs/design/paths.md. Pure.
#pragma once

#include "metadata/settings/key_partitioner.h"
#include "metadata/types.h"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::metadata {

// Values of key.partitioner, which point into the settings. Empty if the partitions of keys are not checked: the
// topic is not an ordered queue, has one partition, or takes any partitioner.
std::vector<std::string_view> partitioners_of_queue(const Configs& configs, std::size_t partitions);

// The same for a topic that keeps the order of its keys for another reason. It must have several partitions.
std::vector<std::string_view> allowed_partitioners(const Configs& configs);

// What a change of settings does to the order of a queue's unfinished jobs.
enum class OrderRisk : std::uint8_t {
  kNone,
  kUnchecked,  // the queue takes any partitioner before or afterwards, so the order depends on its producers
  kOtherRule,  // the queue would take a partitioner that its jobs have ruled out
};
OrderRisk order_risk(const Configs& before, const Configs& after, std::size_t partitions);

// A sentence, if the change `set` leads to settings by which the queue refuses the jobs of Kontiki's own writers.
std::optional<std::string> check_own_partitioner(const Configs& configs, const Configs& set,
                                                 std::size_t partitions);

}  // namespace kontiki::metadata
