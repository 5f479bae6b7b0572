#include "storage/segments/held_ranges.h"

#include "storage/codec.h"
#include "storage/held/held_types.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <limits>
#include <optional>
#include <span>
#include <utility>

namespace kontiki::storage {
namespace {

bool overlaps(std::span<const SegmentFile> files, Index first, Index last) {
  return std::ranges::any_of(files, [&](const SegmentFile& file) {
    return file.bytes > 0 && file.has(file.first) && file.first <= last && first <= file.footer->index;
  });
}

struct WalkedFile {
  std::optional<Index> first = {};
  Index last{0};
  LogStart end = {};
  bool has_own_entry = false;
  bool has_damaged_end = true;
};

// An own entry is one that none of the `older` files covers.
Result<WalkedFile, Error> walk_file(env::Disk& disk, const std::string& wal_dir, LogId log_id,
                                    const SegmentFile& file, std::span<const SegmentFile> older) {
  WalkedFile walked{.last = file.first};
  if (file.bytes == 0) return walked;
  const SegmentStretch all{.first = std::max(file.first, Index(1)),
                           .last = Index(std::numeric_limits<std::int64_t>::max())};
  const auto done = walk_segment(disk, wal_dir, log_id, file, all, [&](const SoundEntry& sound) {
    const EntryHeader& header = sound.entry.header;
    walked.first = walked.first.value_or(header.index);
    walked.last = header.index;
    // A placeholder may not have the term and the offsets of the entry that it stands for.
    if (!is_placeholder(sound.entry)) walked.end = {header.index, header.term, header.next_offset()};
    walked.has_own_entry = walked.has_own_entry || !overlaps(older, header.index, header.index);
    walked.has_damaged_end = sound.end != file.bytes;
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
  const bool was_completed = file.header || file.footer;
  const bool is_usable = was_completed ? walked->has_own_entry || !overlaps(older, file.first, file.first)
                                       : !overlaps(older, file.first, walked->last);
  if (!is_usable && !file.header) file.footer.reset();
  if (is_usable && !file.footer) {
    file.footer = {.index = walked->last, .term = walked->end.term, .offset = walked->end.next_offset};
    file.has_damaged_end = walked->has_damaged_end;
  }
  return is_usable && was_completed;
}

}  // namespace

Result<LogStart, Error> find_held_ranges(env::Disk& disk, const std::string& wal_dir, LogId log_id,
                                         std::vector<SegmentFile>& files) {
  std::ranges::sort(files, {}, [](const SegmentFile& file) { return std::pair(file.number, file.first); });
  std::vector<const SegmentFile*> copies;
  for (std::size_t nth = 0; nth < files.size(); ++nth) {
    // If there is no copy, nothing depends on the range of the newest segment.
    if (nth + 1 == files.size() && files[nth].number == 0) break;
    const auto is_finished = find_range(disk, wal_dir, log_id, files, nth);
    if (!is_finished) return unexpected(is_finished.error());
    files[nth].is_finished_copy = *is_finished && files[nth].number != 0;
    if (files[nth].is_finished_copy) copies.push_back(&files[nth]);
  }
  std::ranges::sort(copies, std::greater(),
                    [](const SegmentFile* copy) { return std::pair(copy->footer->index, copy->number); });
  for (const SegmentFile* copy : copies) {
    const auto walked = walk_file(disk, wal_dir, log_id, *copy, {});
    if (!walked) return unexpected(walked.error());
    if (walked->end.index != Index(0)) return walked->end;
  }
  return LogStart{};
}

LogStart end_before(const std::vector<SegmentFile>& files, Index index) {
  LogStart end;
  for (const SegmentFile& file : files) {
    const bool is_told = file.number == 0 && file.footer && file.footer->term != Term(0);
    if (is_told && file.footer->index < index && file.footer->index > end.index)
      end = {file.footer->index, file.footer->term, file.footer->offset};
  }
  return end;
}

}  // namespace kontiki::storage
