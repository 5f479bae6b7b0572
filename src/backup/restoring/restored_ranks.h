// RestoredRanks: the places of delayed jobs among those of their keys, after a restore. A restored partition has no gaps, so
// several saved places may become one. Their turns then follow each other. Pure; owned by one `kontiki restore`.
//
// It takes a map entry for each saved place.
#pragma once

#include "backup/contents/restored_offsets.h"
#include "kafka/messages/set_unfinished.h"

#include <cstdint>
#include <map>

namespace kontiki::backup {

class RestoredRanks {
 public:
  // Call them in this order: add() for every saved page, settle() once, and then translate().
  void add(const kafka::SetUnfinishedRequest& page);
  void settle(const RestoredOffsets& offsets);
  void translate(kafka::SetUnfinishedRequest& page) const;  // changes only the ranks
  bool is_empty() const { return places_.empty(); }

 private:
  struct Place {
    std::int64_t turns = 0;
    std::int64_t restored = 0;
    std::int64_t first_turn = 0;
  };
  std::map<TopicPartition, std::map<std::int64_t, Place>> places_;
};

}  // namespace kontiki::backup
