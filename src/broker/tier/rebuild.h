// Rebuild: the log of a tiered partition has gone back in time, so its rows are old or lost. The leader lists the
// partition's folder, and commits the rows anew.
#pragma once

#include "broker/tier/errand.h"
#include "partition/tier.h"

#include <span>
#include <string>

namespace kontiki::broker {

// The rows for the offsets from `start` to before `end`. Older objects count also if one between is missing.
partition::ReplaceObjects rows_of_listing(std::span<const env::ListedObject> listed, Offset start,
                                          Offset end);

class Rebuild final : public Errand {
 public:
  // Requires that the host serves.
  Rebuild(PartitionHost& host, const std::string& folder, Done done);
};

}  // namespace kontiki::broker
