// Zones: the racks of some brokers, and whether a log on these brokers can outlive the loss of any one rack. A value.
// See docs/design/repair.md.
#pragma once

#include <cstddef>
#include <map>
#include <string>

namespace kontiki::metadata {

class Zones {
 public:
  // Counts one broker. An empty rack means that it has none.
  void add(const std::string& rack);

  // With fewer than three racks, one of them always has half of a log's voters.
  bool are_enough() const { return brokers_.size() >= 3; }
  // So many voters can be chosen among the brokers, of which a majority stands outside each rack.
  bool can_spread(std::size_t voters) const;

 private:
  std::map<std::string, std::size_t> brokers_;  // by rack
  std::size_t without_rack_ = 0;
};

}  // namespace kontiki::metadata
