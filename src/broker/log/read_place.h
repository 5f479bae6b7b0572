// ReadPlace: where a pending read of a partition goes on. It is a plain value, so a request may take it to another shard
// and back. PartitionLog::await() waits for it.
#pragma once

#include "model/ids.h"

#include <compare>
#include <cstdint>
#include <limits>

namespace kontiki::broker {

struct ReadPlace {
  Offset offset;
  std::int64_t time_ms = std::numeric_limits<std::int64_t>::min();  // that a TimeLookup wants
  // Of a read by index.
  static ReadPlace of_entry(Index index) {
    return {Offset(static_cast<std::int64_t>(index.value)), std::numeric_limits<std::int64_t>::min() + 1};
  }
  // Of a read that waits for the bucket.
  static ReadPlace of_download(Offset offset) {
    return {offset, std::numeric_limits<std::int64_t>::min() + 2};
  }
  bool is_download() const { return *this == of_download(offset); }
  friend auto operator<=>(const ReadPlace&, const ReadPlace&) = default;
};

}  // namespace kontiki::broker
