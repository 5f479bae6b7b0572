#include "storage/segments/held_ranges.h"

#include "storage/codec.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <limits>
#include <optional>
#include <span>
#include <utility>

namespace kontiki::storage {
namespace {

struct WalkedRange {
  std::optional<Index> first = {};
  Index last{0};
  bool is_finished = false;
  bool has_damaged_end = false;
};

// The files that a copy replaces go only when it is finished. So one entry that `only_here` accepts proves that.
Result<WalkedRange, Error> walk_range(env::Disk& disk, const std::string& wal_dir, LogId log_id,
                                      const SegmentFile& file, const std::function<bool(Index)>& only_here) {
  const auto opened = disk.open(file.path, env::OpenMode::kRead);
  if (!opened && opened.error() == env::DiskError::kNotFound) return WalkedRange{};
  const auto size = opened ? (*opened)->size() : unexpected(opened.error());
  if (!size) return unexpected(io_error("open", file.path, size.error()));
  const SegmentStretch all{.first = std::max(file.first, Index(1)),
                           .last = Index(std::numeric_limits<std::int64_t>::max())};
  WalkedRange range{.last = all.first, .is_finished = file.number == 0, .has_damaged_end = true};
  const auto done = walk_segment(disk, wal_dir, log_id, file, all, [&](const SoundEntry& sound) {
    range.last = sound.entry.header.index;
    range.first = range.first.value_or(range.last);
    range.is_finished = range.is_finished || only_here(range.last);
    range.has_damaged_end = sound.end != *size;
  });
  if (!done) return unexpected(done.error());
  return range;
}

}  // namespace

Result<Index, Error> find_held_ranges(env::Disk& disk, const std::string& wal_dir, LogId log_id, Index start,
                                      std::vector<SegmentFile>& files) {
  std::ranges::sort(files, {}, [](const SegmentFile& file) { return std::pair(file.number, file.first); });
  Index held_to = start;
  for (std::size_t i = 0; i < files.size(); ++i) {
    SegmentFile& file = files[i];
    const bool crosses_start = file.number != 0 && file.has(start + 1);
    if (file.first > start || (file.has(file.first) && !crosses_start)) continue;
    const auto range = walk_range(disk, wal_dir, log_id, file, [&](Index index) {
      const auto has_it = [&](const SegmentFile& older) { return older.has(index); };
      return index <= start && std::ranges::none_of(std::span(files).first(i), has_it);
    });
    if (!range) return unexpected(range.error());
    if (!range->is_finished) continue;
    if (file.first == Index(0)) file.first = range->first.value_or(file.first);
    // If the range includes a damaged end, the start reports the damage.
    const bool is_followed =
        range->last == start || std::ranges::contains(files, range->last + 1, &SegmentFile::first);
    if (!file.footer)
      file.footer.emplace().index = range->last + (range->has_damaged_end && !is_followed ? 1 : 0);
    if (file.number != 0) held_to = std::max(held_to, file.footer->index);
  }
  return held_to;
}

}  // namespace kontiki::storage
