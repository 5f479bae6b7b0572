// OffsetSieve: keeps the data entries whose offsets a test names. Each entry has one record.
#pragma once

#include "storage/held/held_types.h"

#include <cstdint>
#include <iterator>
#include <set>

namespace kontiki::storage {

class OffsetSieve final : public RecordFilter {
 public:
  Needed needed_in(const EntrySpan& span) const override {
    const std::int64_t all = span.to - span.from;
    const std::int64_t count = span.has_expired ? std::distance(needed.lower_bound(span.from.value),
                                                                needed.lower_bound(span.to.value))
                                                : all;
    return {.count = static_cast<std::uint64_t>(count), .is_whole = count == all};
  }
  Left sift(const Entry& entry, bool has_expired) const override {
    ++sifted;
    if (entry.header.kind != EntryKind::kData) return {};
    if (has_expired && !needed.contains(entry.header.base_offset.value)) return {};
    return {.payload = entry.payload, .record_bytes = {static_cast<std::uint32_t>(entry.payload.size())}};
  }
  bool keeps_start() const override { return shares_start; }

  std::set<std::int64_t> needed;
  bool shares_start = false;
  mutable std::uint64_t sifted = 0;
};

}  // namespace kontiki::storage
