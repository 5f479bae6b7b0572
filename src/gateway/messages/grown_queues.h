// GrownQueues: finds the partitions that know the tokens of an add, after its queue has got more partitions. Owned by the
// route of adds, on one gateway's thread. See docs/design/unique-jobs.md.
#pragma once

#include "gateway/cluster/clients.h"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace kontiki::gateway {

using PartitionsOfTokens = std::map<std::string, std::int32_t, std::less<>>;

class GrownQueues {
 public:
  // All tokens from before the queue's last growth have expired.
  bool is_settled(const TopicRef& queue) const {
    return settled_.contains({queue->topic_id, queue->partitions.size()});
  }
  // It leaves out the unknown tokens. It fails unless the leaders of all partitions answer.
  Task<PartitionsOfTokens> find(Client& client, const TopicRef& queue,
                                const std::vector<std::string>& tokens);

 private:
  static constexpr std::size_t kSettledMax = 10'000;  // then all are forgotten

  std::set<std::pair<TopicId, std::size_t>> settled_;  // with the number of partitions
};

}  // namespace kontiki::gateway
