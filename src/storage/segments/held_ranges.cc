#include "storage/segments/held_ranges.h"

#include "storage/codec.h"

#include <algorithm>
#include <cstdint>
#include <limits>
#include <optional>
#include <span>
#include <utility>

namespace kontiki::storage {
namespace {

bool overlaps(std::span<const SegmentFile> files, Index first, Index last) {
  return std::ranges::any_of(files, [&](const SegmentFile& file) {
    return !file.is_empty && file.has(file.first) && file.first <= last && first <= file.footer->index;
  });
}

// A copy with one entry without a payload has only a placeholder, whose term and offsets may not be those of the log.
LogStart end_of(const SegmentFile& file) {
  if (!file.has(file.first)) return {};
  if (file.number != 0 && file.footer->position == kSegmentHeaderBytes + kSegmentEntryBytes) return {};
  return {file.footer->index, file.footer->term, file.footer->offset};
}

struct WalkedFile {
  std::optional<Index> first = {};
  IndexEntry footer = {};
  bool has_own_entry = false;
  bool has_damaged_end = true;
};

// An own entry is one that none of the `older` files covers.
Result<WalkedFile, Error> walk_file(env::Disk& disk, const std::string& wal_dir, LogId log_id,
                                    const SegmentFile& file, std::span<const SegmentFile> older) {
  WalkedFile walked;
  walked.footer.index = file.first;
  if (file.is_empty) return walked;
  const auto opened = disk.open(file.path, env::OpenMode::kRead);
  const auto size = opened ? (*opened)->size() : unexpected(opened.error());
  if (!size) return unexpected(io_error("open", file.path, size.error()));
  const SegmentStretch all{.first = std::max(file.first, Index(1)),
                           .last = Index(std::numeric_limits<std::int64_t>::max())};
  const auto done = walk_segment(disk, wal_dir, log_id, file, all, [&](const SoundEntry& sound) {
    const EntryHeader& header = sound.entry.header;
    walked.first = walked.first.value_or(header.index);
    walked.footer = {.type = IndexEntryType::kFooter,
                     .index = header.index,
                     .term = header.term,
                     .offset = header.next_offset(),
                     .position = sound.end};
    walked.has_own_entry = walked.has_own_entry || !overlaps(older, header.index, header.index);
    walked.has_damaged_end = sound.end != *size;
  });
  if (!done) return unexpected(done.error());
  return walked;
}

// Returns whether the file is known to be finished. The files that a copy replaces go only after that.
Result<bool, Error> find_range(env::Disk& disk, const std::string& wal_dir, LogId log_id,
                               std::vector<SegmentFile>& files, std::size_t nth) {
  SegmentFile& file = files[nth];
  const auto older = std::span(files).first(file.number == 0 ? 0 : nth);
  if (file.has(file.first) && !overlaps(older, file.first, file.first)) return true;
  auto walked = walk_file(disk, wal_dir, log_id, file, older);
  if (!walked) return unexpected(walked.error());
  if (file.first == Index(0)) file.first = walked->first.value_or(Index(0));
  if (file.first == Index(0)) return false;
  // The header and the index are written last. Without both, the file may be the rest of an abandoned copy.
  const bool is_finished = file.header || file.footer
                               ? walked->has_own_entry || !overlaps(older, file.first, file.first)
                               : !overlaps(older, file.first, walked->footer.index);
  if (!is_finished && !file.header) file.footer.reset();
  if (!is_finished || file.footer) return is_finished;
  // If the range includes a damaged end, the start reports the damage.
  const Index next = walked->footer.index + 1;
  if (walked->has_damaged_end && !std::ranges::contains(files, next, &SegmentFile::first))
    walked->footer.index = next;
  file.footer = walked->footer;
  return true;
}

}  // namespace

Result<LogStart, Error> find_held_ranges(env::Disk& disk, const std::string& wal_dir, LogId log_id,
                                         std::vector<SegmentFile>& files) {
  std::ranges::sort(files, {}, [](const SegmentFile& file) { return std::pair(file.number, file.first); });
  LogStart copies_end;
  for (std::size_t nth = 0; nth < files.size(); ++nth) {
    // If there is no copy, nothing depends on the range of the newest segment.
    if (nth + 1 == files.size() && files[nth].number == 0) break;
    const auto is_finished = find_range(disk, wal_dir, log_id, files, nth);
    if (!is_finished) return unexpected(is_finished.error());
    if (*is_finished && files[nth].number != 0)
      copies_end = std::ranges::max(copies_end, end_of(files[nth]), {}, &LogStart::index);
  }
  return copies_end;
}

LogStart end_before(const std::vector<SegmentFile>& files, Index index) {
  LogStart end;
  for (const SegmentFile& file : files)
    if (const LogStart own = end_of(file); own.index < index && own.index > end.index) end = own;
  return end;
}

}  // namespace kontiki::storage
