// PartitionIndex: the topic and the number of each partition, by its log. Partitions with consecutive logs
// take one entry. A value.
#pragma once

#include "model/ids.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>

namespace kontiki::metadata {

class PartitionIndex {
 public:
  struct Place {
    TopicId topic;
    std::int32_t partition = 0;
    friend bool operator==(const Place&, const Place&) = default;
  };

  std::size_t size() const { return size_; }
  std::optional<Place> find(LogId log_id) const;
  // Adds `count` logs from `first` on, as the partitions from `place` on. Requires that none of them is known.
  void add(LogId first, std::size_t count, const Place& place);
  // Removes the entry that begins with this log, if there is one. So a topic is gone after a call for each partition.
  void remove_from(LogId first);

  friend bool operator==(const PartitionIndex&, const PartitionIndex&) = default;

 private:
  struct Run {
    Place first;
    std::size_t count = 0;
    friend bool operator==(const Run&, const Run&) = default;
  };

  std::map<LogId, Run> runs_;  // by their first log
  std::size_t size_ = 0;
};

}  // namespace kontiki::metadata
