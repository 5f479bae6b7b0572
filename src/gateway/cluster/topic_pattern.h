// TopicPattern: the topics whose names match an expression, of those that a user may see. A coordinator would match all
// topics, and assign partitions that the member cannot read. Owned by a consumer.
#pragma once

#include "gateway/cluster/clients.h"

#include <cstdint>
#include <string>
#include <vector>

namespace kontiki::gateway {

class TopicPattern {
 public:
  // Matches anew if the expression or the cluster's metadata has changed. One call at a time.
  Task<std::vector<std::string>> topics(Client& client, std::string expression);

 private:
  std::string expression_;
  std::uint64_t version_ = 0;  // of the metadata
  std::int64_t matched_us_ = 0;
  std::vector<std::string> topics_;
};

}  // namespace kontiki::gateway
