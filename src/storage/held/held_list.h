// The list of a log's held segments, as it stands in the log's state record (docs/format/held.md). Pure functions and
// values. The reader takes hostile bytes.
#pragma once

#include "base/bytes_io.h"
#include "model/ids.h"

#include <cstdint>
#include <optional>
#include <vector>

namespace kontiki::storage {

struct HeldFile {
  Index first;
  Index last;
  std::uint64_t number = 0;  // see Segment::number
  friend bool operator==(const HeldFile&, const HeldFile&) = default;
};

// Requires: the files rise, and do not overlap.
void write_held_list(ByteWriter& out, const std::vector<HeldFile>& files);
std::optional<std::vector<HeldFile>> read_held_list(ByteReader& in);

}  // namespace kontiki::storage
