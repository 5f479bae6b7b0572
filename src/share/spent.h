// Spent: when the buckets of a group's slow rates are full again. A new leader goes on from these times. A plain value;
// part of Window. SpentKeys has the times of keys. See docs/design/queues.md.
#pragma once

#include "base/bytes_io.h"
#include "share/parking/page.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <span>
#include <utility>
#include <vector>

namespace kontiki::share {

inline constexpr KeyHash kWholeQueue = 0;               // in place of a key
inline constexpr std::int64_t kClocksDifferMs = 2'000;  // between two leaders, at most
// Added to a key: its time is for SpentKeys.
inline constexpr KeyHash kInSpentKeys = KeyHash{1} << 63;

struct SpentUntil {
  KeyHash key = kWholeQueue;
  std::int64_t full_ms = 0;  // since 1970

  bool is_in_spent_keys() const { return (key & kInSpentKeys) != 0; }
  friend bool operator==(const SpentUntil&, const SpentUntil&) = default;
};
void write(ByteWriter& out, std::span<const SpentUntil> times);
bool read(ByteReader& in, std::vector<SpentUntil>& times);

class Spent {
 public:
  static constexpr std::size_t kKeysMax = 131'072;  // beyond, the earliest time goes into others_ms()

  // Also forgets the times that lie before `now_ms`, which is since 1970.
  void note(std::span<const SpentUntil> times, std::int64_t now_ms);
  bool is_empty() const { return full_ms_.empty() && others_ms_ == 0; }
  const std::map<KeyHash, std::int64_t>& full_ms() const { return full_ms_; }
  std::int64_t others_ms() const { return others_ms_; }  // for the keys without a time of their own

  void write(ByteWriter& out) const;
  bool read(ByteReader& in);  // false, and an unspecified value, on bytes that write() does not make
  friend bool operator==(const Spent&, const Spent&) = default;

 private:
  std::map<KeyHash, std::int64_t> full_ms_;
  std::int64_t others_ms_ = 0;
  std::set<std::pair<std::int64_t, KeyHash>> by_time_;  // Derived.
};

}  // namespace kontiki::share
