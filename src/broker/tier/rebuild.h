// Rebuild: the log of a tiered partition has gone back in time, so its rows are old or lost. The leader lists the
// partition's folder, and commits the rows anew.
#pragma once

#include "broker/tier/errand.h"
#include "partition/tier.h"

#include <span>
#include <string>

namespace kontiki::broker {

// The rows for the offsets from `start` to before `end`, for a leader in `term`. If the old rows reach so far, they stay.
// Otherwise the chain of the listing and the old rows counts, and also the objects before one that is missing. A row never
// goes because its object is not listed: the object may be on its way to a new site.
partition::ReplaceObjects rows_of_listing(std::span<const env::ListedObject> listed,
                                          const partition::Tier& old, Offset start, Offset end, Term term);

class Rebuild final : public Errand {
 public:
  // Requires that the host serves.
  Rebuild(PartitionHost& host, const std::string& folder, Done done);
};

}  // namespace kontiki::broker
