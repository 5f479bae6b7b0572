// The bytes of the file `scrub`, from which a scrub goes on after a start (docs/format/scrub.md). Pure functions; the
// reader takes hostile bytes.
#pragma once

#include "base/slice.h"
#include "model/ids.h"

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

namespace kontiki::storage {

struct ScrubMarks {
  static constexpr std::size_t kDamagedMax = 200;

  std::int64_t began_ms = 0;      // the newest round, by the wall clock; 0: none
  std::int64_t completed_ms = 0;  // the newest complete one; 0: none
  bool is_under_way = false;
  LogId log_id{};                                  // the round has verified all logs before this one,
  Index next{};                                    // and of this one the entries before this
  std::vector<std::pair<LogId, Index>> damaged{};  // an entry of each segment that waits for its repair

  friend bool operator==(const ScrubMarks&, const ScrubMarks&) = default;
};

// Writes the first kDamagedMax of `damaged`.
Slice encode_scrub_marks(const ScrubMarks& marks);
// Ignores bytes behind the checksum. None if the bytes are damaged, or of another version.
std::optional<ScrubMarks> decode_scrub_marks(Bytes bytes);

}  // namespace kontiki::storage
