// Segments: the recovery of held segments. The log's state names each of them, so a missing one is damage.
#include "storage/codec.h"
#include "storage/segments/segments.h"

#include <algorithm>

namespace kontiki::storage {

Result<void, Error> Segments::recover_held(Log& log) {
  Held* held = log.held.find();
  if (held == nullptr) return {};
  for (Segment& segment : held->segments) {
    const std::string path = path_of(log.id, segment);
    const auto stored = read_header(log, segment);
    if (!stored) return unexpected(stored.error());
    const SegmentHeader header =
        stored->value_or(SegmentHeader{.version = segment.number == 0 ? kSegmentVersion : kHeldVersion,
                                       .log_id = log.id,
                                       .prev = segment.prev,
                                       .compacted_ms = Segment::kDirty});
    if (!is_known_segment(header.version))
      return unexpected(other_format(path, header.version, kHeldVersion));
    if (header.log_id != log.id || header.prev.index != segment.prev.index)
      return unexpected(damaged(path, 16, "the segment is not the one that the write-ahead log names"));
    Segment found = segment;
    found.prev = header.prev;
    found.version = header.version;
    found.compacted_ms = header.compacted_ms;
    const auto read = recover_sealed(log, found, segment.last);
    if (!read) return unexpected(read.error());
    if (read->empty()) return unexpected(damaged(path, 0, "the file has no entries"));
    if (!*stored) found.prev = {found.prev.index, read->front().term, read->front().offset};
    segment = found;
  }
  return {};
}

bool Segments::remove_if_unlisted(LogId log_id, std::span<const Segment> held, const std::string& name) {
  auto number = parse_number_name(name, kHeldSuffix);
  if (!number) number = parse_number_name(name, kHeldIndexSuffix);
  if (!number || std::ranges::find(held, *number, &Segment::number) != held.end()) return false;
  const std::string path = folder_of(log_id) + "/" + name;
  files_.forget(path);
  discarded_.take(path);
  return true;
}

}  // namespace kontiki::storage
