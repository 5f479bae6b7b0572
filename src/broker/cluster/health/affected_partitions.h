// AffectedPartitions: counts the partitions that have one problem, and names the first few. A value.
#pragma once

#include "model/ids.h"

#include <fmt/format.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::broker {

struct AffectedPartitions {
  static constexpr std::size_t kExamplesMax = 3;

  std::size_t count = 0;
  std::vector<TopicPartition> examples;

  void add(std::string_view topic, std::int32_t partition) {
    if (++count <= kExamplesMax) examples.push_back({std::string(topic), partition});
  }
  std::string counted(std::string_view one, std::string_view many) const {
    return fmt::format("{} {}", count, count == 1 ? one : many);
  }
};

}  // namespace kontiki::broker
