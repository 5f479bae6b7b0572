// Durations: counts of times from a millisecond to months, in eight buckets for each doubling. Only buckets with a count
// take room. The sum of several brokers or minutes is exact, which a sum of percentiles is not. A value.
#pragma once

#include "base/bytes_io.h"

#include <cstdint>
#include <map>

namespace kontiki::broker {

class Durations {
 public:
  void record(std::int64_t ms, std::uint64_t count);
  void add(const Durations& other);
  // Within 6.25 % of the true value. -1: there are no durations.
  std::int64_t percentile_ms(std::uint64_t percent) const;

  // See docs/format/history.md.
  void write(ByteWriter& out) const;
  bool read(ByteReader& in);
  friend bool operator==(const Durations&, const Durations&) = default;

 private:
  std::map<std::uint8_t, std::uint64_t> counts_;  // by bucket
};

}  // namespace kontiki::broker
