// HistoryGuard: keeps the offsets and jobs of a source that was put back to an older state out of the copies. The lanes check
// their records, but they may run on other brokers, and later. A source cannot go back without closing its connections, so a
// check holds until the next connection is opened. Owned by the Steward.
#pragma once

#include "mirror/keepers/topic_keeper.h"

#include <cstdint>
#include <map>
#include <set>
#include <utility>
#include <vector>

namespace kontiki::mirror {

class HistoryGuard {
 public:
  using Doubts = std::map<TopicPartition, Problem>;
  explicit HistoryGuard(Work& work) : work_(work) {}

  // Call it after the source was read, and before the copies are changed. It returns the partitions in which the source may
  // have another history, and stops the copies in which it has.
  Task<Doubts> doubts(const FollowedTopics& topics, const std::vector<TopicPartition>& partitions);
  // Fails with the first of those.
  Task<> confirm(const FollowedTopics& topics, const std::vector<TopicPartition>& partitions);

 private:
  Task<> compare(const FollowedTopics& topics, const std::vector<TopicPartition>& partitions, Doubts& open);

  Work& work_;
  std::uint64_t connections_ = 0;  // that were opened before the checks in confirmed_ began
  std::set<std::pair<TopicId, std::int32_t>> confirmed_;  // by the copy's id
};

}  // namespace kontiki::mirror
