// WriterWatch: finds the topics to which producers still write at the source. It lives for one check or promotion.
#pragma once

#include "mirror/checklist.h"
#include "mirror/work.h"

#include <cstdint>
#include <utility>
#include <vector>

namespace kontiki::mirror {

class WriterWatch {
 public:
  WriterWatch(Work& work, std::vector<TopicPartition> partitions)
      : work_(work), partitions_(std::move(partitions)) {}

  Task<> begin();
  const Offsets& ends() const { return ends_; }  // at begin(), with open transactions
  // Reads the ends again, a second after begin() at the earliest. A topic that has grown blocks.
  Task<> judge(Checklist& into);

 private:
  Task<Offsets> scheduled_jobs();

  Work& work_;
  const std::vector<TopicPartition> partitions_;
  Offsets ends_;
  std::int64_t asked_us_ = -1;
  std::int64_t answered_us_ = -1;
};

}  // namespace kontiki::mirror
