// TierEvents: what a tiered partition tells the part of the shard that uploads and deletes its objects.
#pragma once

#include "model/entry.h"

#include <span>

namespace kontiki::broker {

class PartitionHost;

class TierEvents {
 public:
  // The partition is tiered, and has applied these entries. It has none if only its settings have changed.
  virtual void applied(PartitionHost& host, std::span<const Entry> entries) = 0;

 protected:
  ~TierEvents() = default;
};

}  // namespace kontiki::broker
