#include "metadata/placement/zones.h"

#include <algorithm>

namespace kontiki::metadata {

void Zones::add(const std::string& rack) {
  ++(rack.empty() ? without_rack_ : brokers_[rack]);
}

bool Zones::can_spread(std::size_t voters) const {
  std::size_t places = without_rack_;
  for (const auto& [rack, brokers] : brokers_) places += std::min(brokers, (voters - 1) / 2);
  return places >= voters;
}

}  // namespace kontiki::metadata
