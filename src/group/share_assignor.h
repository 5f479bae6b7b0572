// assign_shared: which member of a share group reads which partitions.
// Several may read one partition: its leader gives each record to one of them. A function of who subscribes to
// what and of what was assigned before; the result, given as what was before, is left as it is.
#pragma once

#include "group/assignor.h"
#include "group/types.h"

#include <cstddef>
#include <span>
#include <string_view>
#include <vector>

namespace kontiki::group {

inline constexpr std::string_view kSimple = "simple";

// Of members and partitions, in a group. Each pair costs a partition's leader a look when a batch comes.
inline constexpr std::size_t kSharedPairsMax = 8192;

// Targets, one for each member. Every subscriber gets all partitions of a topic, so that an idle member gets any record.
// A topic that exceeds kSharedPairsMax is spread as by Kafka's assignor "simple": every partition has a member, and every
// subscriber a partition; no member has two more than another, and no partition.
std::vector<Partitions> assign_shared(std::span<const Consumer* const> members, const TopicDirectory& topics);

}  // namespace kontiki::group
