// NewestByKey: in a topic that is compacted, the newest acknowledged record of each key is there for ever, on
// every replica. An older one may be gone, but nothing else ever stands at its offset. A mortal key may be gone whole,
// but its value never outlasts its deletion.
#pragma once

#include "sim/check/batch_facts.h"

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::sim {

class NewestByKey {
 public:
  // Only the keys that begin like this are ever deleted.
  static constexpr std::string_view kMortalPrefix = "mortal-";

  void acknowledged(const PartitionKey& key, Offset base, Bytes batch);
  // The log of one replica at the end: all of its batches. Empty, or what is wrong.
  std::string check(const PartitionKey& key, const std::vector<Slice>& batches);

  std::uint64_t gone() const { return gone_; }  // acknowledged records that checks have missed, rightly

 private:
  struct Record {
    std::string key;
    std::uint64_t value = 0;  // digest
    friend bool operator==(const Record&, const Record&) = default;
  };
  using Records = std::map<Offset, Record>;
  static void add(Records& records, Offset base, Bytes batch);

  std::map<PartitionKey, Records> acknowledged_;
  std::uint64_t gone_ = 0;
};

}  // namespace kontiki::sim
