#include "storage/segments/segments_found.h"

#include "storage/segments/held_ranges.h"
#include "storage/segments/segment_walk.h"

#include <algorithm>
#include <limits>
#include <map>
#include <utility>

namespace kontiki::storage {
namespace {

// Retention may have removed segments. The log then starts with the last run of those that follow each other.
// It never starts before the end of a finished copy, even if a power loss has brought back some of its sources.
void follow_start(std::vector<SegmentFile>& files, const std::vector<SegmentFile>& all,
                  const LogStart& copies_end, LogState& state) {
  const auto move_to = [&](const LogStart& start) {
    if (start.index > state.start.index) state.start = start;
  };
  move_to(copies_end);
  std::erase_if(files, [&](const SegmentFile& file) { return file.first <= state.start.index; });
  for (std::size_t i = files.size(); i > 1; --i) {
    const std::optional<IndexEntry>& footer = files[i - 2].footer;
    if (!footer || footer->index + 1 >= files[i - 1].first) continue;
    files.erase(files.begin(), files.begin() + static_cast<std::ptrdiff_t>(i - 1));
    break;
  }
  if (files.empty()) {
    move_to(state.end.last);
  } else if (const auto& header = files.front().header) {
    state.start = header->prev;
  } else {
    move_to(end_before(all, files.front().first));
  }
  if (state.end.last.index <= state.start.index) state.end = {.last = state.start, .first = {}};
}

// `files`: all of the folder. A held segment is written whole before the older ones of its range go.
void follow_held(std::vector<SegmentFile> files, Index old_start, LogState& state) {
  std::ranges::sort(files, std::greater(),
                    [](const SegmentFile& file) { return std::pair(file.number, file.first); });
  std::map<Index, HeldFile> by_last;
  for (const SegmentFile& file : files) {
    const auto listed = std::ranges::find_if(state.held, [&](const HeldFile& one) {
      return one.number == file.number && (file.number != 0 || one.first == file.first);
    });
    const bool is_new = file.has(file.first) && (file.number != 0 || file.first > old_start);
    if (listed == state.held.end() && !is_new) continue;
    HeldFile held =
        listed != state.held.end() ? *listed : HeldFile{file.first, file.footer->index, file.number};
    // The start reports a damaged end if the range includes it.
    if (listed == state.held.end() && file.has_damaged_end && held.last < state.start.index &&
        std::ranges::count(files, held.last + 1, &SegmentFile::first) == 0)
      held.last = held.last + 1;
    // The unreadable end of a copy may reach beyond the start.
    if (file.is_finished_copy) held.last = std::min(held.last, state.start.index);
    const auto next = by_last.lower_bound(held.first);
    const bool overlaps = next != by_last.end() && next->second.first <= held.last;
    if (!overlaps && held.first <= held.last && held.last <= state.start.index)
      by_last.emplace(held.last, held);
  }
  state.held.clear();
  for (const auto& [last, held] : by_last) state.held.push_back(held);
}

}  // namespace

Result<void, Error> forget_former_start(env::Disk& disk, const std::string& folder, LogId log_id,
                                        LogState& state) {
  const auto files = list_segment_files(disk, folder, log_id);
  if (!files) return unexpected(files.error());
  const auto is_of_a_later_life = [&](const SegmentFile& file) {
    const auto is_it = [&](const HeldFile& held) { return held.number == 0 && held.first == file.first; };
    return file.header && file.first <= state.start.index && std::ranges::none_of(state.held, is_it);
  };
  if (std::ranges::any_of(*files, is_of_a_later_life)) {
    state.start = {};
    state.end = {};
  }
  return {};
}

Result<std::vector<std::string>, Error> follow_segment_files(
    env::Disk& disk, const std::string& wal_dir, const std::string& folder, LogId log_id,
    const std::function<Index(const SegmentsEnd&)>& reach_of, bool may_hold, LogState& state) {
  auto files = list_segment_files(disk, folder, log_id);
  if (!files) return unexpected(files.error());
  auto all = list_segment_files(disk, folder, log_id, true);
  if (!all) return unexpected(all.error());
  const bool holds = may_hold || !all->empty() || !state.held.empty();
  all->insert(all->end(), files->begin(), files->end());
  if (!holds) all->clear();
  const auto copies_end = find_held_ranges(disk, wal_dir, log_id, *all);
  if (!copies_end) return unexpected(copies_end.error());
  const Index old_start = state.start.index;
  follow_start(*files, *all, *copies_end, state);
  follow_held(std::move(*all), old_start, state);
  return follow_segments_end(disk, wal_dir, log_id, *files, reach_of, state);
}

Result<std::vector<std::string>, Error> follow_segments_end(
    env::Disk& disk, const std::string& wal_dir, LogId log_id, const std::vector<SegmentFile>& files,
    const std::function<Index(const SegmentsEnd&)>& reach_of, LogState& state) {
  std::vector<std::string> walked;
  SegmentsEnd end = state.end;
  bool is_compacted = false;  // such a segment cannot be cut
  for (const SegmentFile& file : files) {
    if (file.first < state.end.first) continue;
    SegmentStretch stretch{.first = file.first, .last = Index(std::numeric_limits<std::int64_t>::max())};
    if (file.first == state.end.first && !file.is_compacted())
      stretch = {state.end.last.index + 1, state.end.bytes, stretch.last};
    const auto done = walk_segment(disk, wal_dir, log_id, file, stretch, [&](const SoundEntry& sound) {
      const EntryHeader& header = sound.entry.header;
      end = {
          .last = {header.index, header.term, header.next_offset()}, .first = file.first, .bytes = sound.end};
    });
    if (!done) return unexpected(done.error());
    is_compacted |= file.is_compacted();
    if (file.bytes > 0) walked.push_back(file.path);
  }
  // What stands behind the known end may be a torn write, so the write-ahead log is the better source.
  const bool is_needed = is_compacted || reach_of(state.end) < end.last.index;
  if (end.last.index <= state.end.last.index || !is_needed) return std::vector<std::string>();
  state.end = end;
  return walked;
}

}  // namespace kontiki::storage
