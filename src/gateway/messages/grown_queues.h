// GrownQueues: finds the partitions that know the tokens of an add, after its queue has got more partitions or
// another partitioner. Owned by the route of adds, on one gateway's thread. See docs/design/jobs.md.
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
  // All tokens from before the queue's last such change have expired.
  bool is_settled(const TopicRef& queue, std::uint32_t partitioner_changes) const {
    return settled_.contains({queue->topic_id, queue->partitions.size() + partitioner_changes});
  }
  // It leaves out the unknown tokens. It fails unless the leaders of all partitions answer.
  Task<PartitionsOfTokens> find(Client& client, const TopicRef& queue, std::uint32_t partitioner_changes,
                                const std::vector<std::string>& tokens);

 private:
  static constexpr std::size_t kSettledMax = 10'000;  // then all are forgotten

  using Routing = std::pair<TopicId, std::size_t>;  // see metadata::Topic::routing()
  std::int64_t known_for_ms(const Routing& routing, std::int64_t now_ms);

  std::set<Routing> settled_;
  std::map<Routing, std::int64_t>
      first_used_ms_;  // after a change of the partitioner; bounded as settled_ is
};

}  // namespace kontiki::gateway
