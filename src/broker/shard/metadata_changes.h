// MetadataChanges: a number that rises whenever a shard's copy of the metadata or of the live settings has changed. Another thread
// can so tell whether an answer still holds, without waking a shard. Owned by the broker.
#pragma once

#include <atomic>
#include <cstdint>

namespace kontiki::broker {

class MetadataChanges {
 public:
  void add() { ++count_; }
  std::uint64_t count() const { return count_; }

 private:
  std::atomic<std::uint64_t> count_ = 0;
};

}  // namespace kontiki::broker
