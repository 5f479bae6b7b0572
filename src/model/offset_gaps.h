// OffsetGaps: the offsets of a partition that a recovery has left without messages. Every count and lag leaves them out.
// A value. See "Counts" in docs/design/repair.md.
#pragma once

#include "base/bytes_io.h"
#include "model/ids.h"

#include <cstddef>
#include <cstdint>
#include <vector>

namespace kontiki {

struct OffsetGap {
  Offset from{0};
  Offset to{0};  // behind its last offset

  std::int64_t size() const { return to - from; }
  bool is_valid() const { return from >= Offset(0) && from < to; }
  friend bool operator==(const OffsetGap&, const OffsetGap&) = default;
};

class OffsetGaps {
 public:
  static constexpr std::size_t kCountMax = 1024;  // a further gap drops the shortest one

  // Joins it with the gaps that it touches. Requires that it is valid.
  void add(OffsetGap gap);
  const std::vector<OffsetGap>& all() const { return all_; }
  bool is_empty() const { return all_.empty(); }
  // The number of offsets from `from` to before `to` that lie in no gap.
  std::int64_t messages_in(Offset from, Offset to) const;

  void write(ByteWriter& out) const;
  bool read(ByteReader& in);  // false, and an unspecified value, on bytes that write() does not make
  friend bool operator==(const OffsetGaps&, const OffsetGaps&) = default;

 private:
  std::vector<OffsetGap> all_;  // Invariant: they rise, and no two touch.
};

}  // namespace kontiki
