// Tells the objects whose times come from their records from those of version 0.6, which went by the headers of the batches.
// Pure functions. Format: docs/format/object.md.
#pragma once

#include "model/object_bytes.h"
#include "model/object_name.h"
#include "partition/tier.h"

#include <cstdint>

namespace kontiki::broker {

// Returns the name's id with check digits at its end. They say that the times of the object are those of its records.
constexpr ObjectId id_with_check_digits(const ObjectName& name) {
  constexpr unsigned kCheckBits = 16;
  constexpr std::uint64_t kCheckMax = (std::uint64_t{1} << kCheckBits) - 1;
  const std::uint64_t front = name.id.value >> kCheckBits;
  const std::uint64_t sum =
      front + static_cast<std::uint64_t>(name.first.value) + static_cast<std::uint64_t>(name.end.value);
  return ObjectId(front << kCheckBits | (sum % kCheckMax + 1));
}

// A record of the object may be newer than its name and its index say.
constexpr bool may_hide_times(const partition::ObjectRow& row) {
  return may_have_batches(row.bytes) &&
         (row.name.newest_ms < 0 || row.name.id != id_with_check_digits(row.name));
}

}  // namespace kontiki::broker
