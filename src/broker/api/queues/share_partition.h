// SharePartition: a partition as the requests of share groups name it. A value.
#pragma once

#include "model/ids.h"

#include <compare>
#include <cstdint>

namespace kontiki::broker {

struct SharePartition {
  TopicId topic;
  std::int32_t partition = 0;
  friend auto operator<=>(const SharePartition&, const SharePartition&) = default;
};

}  // namespace kontiki::broker
