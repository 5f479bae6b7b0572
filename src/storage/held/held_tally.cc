#include "storage/held/held_tally.h"

#include "storage/segments/segment_format.h"

#include <algorithm>
#include <bit>
#include <numeric>

namespace kontiki::storage {

void HeldTally::add(const RecordFilter::Left& left) {
  if (!left.payload) return;
  const std::uint64_t stored = kSegmentEntryBytes + left.payload->size();
  const std::uint64_t records =
      std::reduce(left.record_bytes.begin(), left.record_bytes.end(), std::uint64_t{0});
  stored_bytes_ += stored;
  record_bytes_ += records;
  const std::uint64_t headers = stored - std::min(stored, records);
  for (const std::uint32_t record : left.record_bytes) {
    const std::uint64_t bytes = record + (headers + left.record_bytes.size() - 1) / left.record_bytes.size();
    SizeClass& of = classes_[std::min(static_cast<std::size_t>(std::bit_width(bytes)), classes_.size() - 1)];
    ++of.records;
    of.bytes_max = std::max(of.bytes_max, bytes);
  }
}

// Both limits lie a little before those of spare_records(), so a file near them is not read again and again.
bool HeldTally::is_wasteful(std::uint64_t file_bytes) const {
  const std::uint64_t bytes = file_bytes - kSegmentHeaderBytes;
  return 20 * record_bytes_ < 11 * bytes && 5 * stored_bytes_ <= 4 * bytes;
}

// Single small records have headers as large as themselves. Their file may lose a quarter before it is copied.
std::uint64_t HeldTally::spare_records(std::uint64_t file_bytes) const {
  const std::uint64_t bytes = file_bytes - kSegmentHeaderBytes;
  std::uint64_t spare_bytes = std::max(record_bytes_ - std::min(record_bytes_, bytes / 2),
                                       stored_bytes_ - std::min(stored_bytes_, bytes / 4 * 3));
  std::uint64_t spare = 0;
  for (auto of = classes_.rbegin(); of != classes_.rend(); ++of) {
    if (of->records == 0) continue;
    const std::uint64_t fit = std::min(of->records, spare_bytes / of->bytes_max);
    spare += fit;
    if (fit < of->records) break;
    spare_bytes -= fit * of->bytes_max;
  }
  return spare;
}

}  // namespace kontiki::storage
