// LostOffsets: the offsets of one topic that a reader has passed, because no broker has a sound copy of them. A value. It
// counts all, and names the first places.
#pragma once

#include "model/offset_text.h"

#include <cstdint>
#include <string>

namespace kontiki::kafka_client {

class LostOffsets {
 public:
  void add(std::int32_t partition, std::int64_t from, std::int64_t to) {
    constexpr int kNamedMax = 20;
    count_ += to - from;
    if (++places_ <= kNamedMax)
      named_ += (places_ == 1 ? "" : ", ") + named_offsets(Offset(from), Offset(to)) + " of partition " +
                std::to_string(partition);
    else if (places_ == kNamedMax + 1)
      named_ += " and more";
  }
  std::int64_t count() const { return count_; }
  std::string warning(const std::string& topic) const {
    return "skipped " + named_ + " in topic '" + topic +
           "': no broker has a sound copy; see `kontiki cluster health`";
  }

 private:
  std::int64_t count_ = 0;
  std::int64_t places_ = 0;
  std::string named_;
};

}  // namespace kontiki::kafka_client
