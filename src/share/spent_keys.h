// SpentKeys: for each share group, when the bucket of each key of a slow rate is full again, in ms since 1970. A plain
// value; part of partition::Partition. It lies beside the windows, since the leader copies those.
#pragma once

#include "base/bytes_io.h"
#include "share/change.h"
#include "share/index/key_times.h"

#include <map>
#include <string>

namespace kontiki::share {

class SpentKeys {
 public:
  static bool has_times(const Change& change);  // with kInSpentKeys
  // Also forgets some times that have passed, and those of a group that ends or begins anew.
  void apply(const Change& change);
  bool is_empty() const { return groups_.empty(); }
  const KeyTimes* find(const std::string& group) const;  // null: it has none

  void write(ByteWriter& out) const;
  bool read(ByteReader& in);  // false, and an unspecified value, on bytes that write() does not make
  friend bool operator==(const SpentKeys&, const SpentKeys&) = default;

 private:
  std::map<std::string, KeyTimes> groups_;  // Bounded by the windows. Invariant: none is empty.
};

}  // namespace kontiki::share
