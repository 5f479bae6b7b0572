// Classic members name topics, and the coordinator assigns by topic ids. These pure functions translate.
#pragma once

#include "group/assignor.h"
#include "group/subscription.h"
#include "group/types.h"

namespace kontiki::group {

// Both leave out the topics that the directory does not have.
Partitions by_id(const NamedPartitions& partitions, const TopicDirectory& topics);
NamedPartitions by_name(const Partitions& partitions, const Topics& subscribed, const TopicDirectory& topics);

}  // namespace kontiki::group
