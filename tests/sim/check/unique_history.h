// UniqueHistory: the answers that senders of a queue with queue.unique.ms got. It demands that the queue's log has each
// acknowledged job, or the original of a repeat, at the offset of the answer, and no id twice. Part of Watch.
#pragma once

#include "base/uuid.h"
#include "sim/check/replay.h"

#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace kontiki::sim {

class UniqueHistory {
 public:
  struct Answer {
    std::string id;
    std::string value;  // no two jobs have the same
    std::int64_t offset = -1;
    bool is_repeat = false;
  };

  // The topic's batches may be shorter than those that were sent.
  void follow(const Uuid& topic) { topics_.insert(topic); }
  bool follows(const Uuid& topic) const { return topics_.contains(topic); }
  void answered(Answer answer) { answers_.push_back(std::move(answer)); }
  // The whole log. A wrong clock may end an id early. Empty, or what is wrong.
  std::string judge(const FoundLog& log, bool are_clocks_right) const;

 private:
  std::set<Uuid> topics_;
  std::vector<Answer> answers_;
};

}  // namespace kontiki::sim
