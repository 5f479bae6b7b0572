#include "sim/check/expiry.h"

#include <iterator>

namespace kontiki::sim {

bool Expiry::covers(const PartitionKey& key, Offset from, Offset to, const OffsetLedger& ledger) const {
  if (!retention_ms_.contains(key.topic)) return false;
  const OffsetLedger::Partition* known = ledger.find(key);
  if (known == nullptr) return true;
  auto at = known->lower_bound(from);
  if (at != known->begin() && std::prev(at)->second.facts.end() > from) --at;
  for (; at != known->end() && at->first < to; ++at)
    if (!has_expired(key.topic, at->second.facts.max_timestamp)) return false;
  return true;
}

}  // namespace kontiki::sim
