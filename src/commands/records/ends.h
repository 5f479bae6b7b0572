// Ends: the partitions of a topic that are read to the place where they ended when the reading began. A
// command that waits for a moment without new messages could wait for ever. Owned by one `kontiki consume`.
#pragma once

#include "commands/terminal/shared.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace kontiki::commands {

class Ends {
 public:
  // Asks where they end now.
  Ends(Client& client, const std::string& topic, const std::vector<std::int32_t>& partitions) {
    const auto ends = query_offsets(client, topic, partitions, OffsetKind::kLatest);
    for (std::size_t i = 0; i < partitions.size(); ++i)
      if (ends[i] >= 0) ends_[partitions[i]] = ends[i];  // else whoever reads it comes to its end
  }

  void read(std::int32_t partition, std::int64_t offset) {
    const auto end = ends_.find(partition);
    if (end != ends_.end() && offset + 1 >= end->second) reached(partition);
  }
  void reached(std::int32_t partition) { reached_.insert(partition); }
  const std::set<std::int32_t>& reached() const { return reached_; }

 private:
  std::map<std::int32_t, std::int64_t> ends_;
  std::set<std::int32_t> reached_;
};

}  // namespace kontiki::commands
