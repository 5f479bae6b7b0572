#include "recovery/log_source.h"

#include "storage/segments/segments_found.h"
#include "storage/snapshots.h"

#include <algorithm>
#include <utility>

namespace kontiki::recovery {
namespace {

// A hole may have replaced the entries before it. Entries of one term are from one leader, so they belong together.
// A newer term follows a committed entry, or the entry that stands directly before its start among the remains.
void add_remains(const storage::Remains& remains, LogSource& source) {
  const Index before = source.last().index;
  source.committed = std::min(source.committed, before);
  auto at = remains.entries.upper_bound(before);
  for (; at != remains.entries.end(); ++at) {
    const EntryHeader& header = at->second.header;
    const LogStart last = source.last();
    const bool starts_next_term =
        last.index > before && header.index == last.index + 1 && header.kind == EntryKind::kTermStart;
    const bool may_change_term =
        source.is_alone || starts_next_term || last.index <= source.surely_committed();
    if (!fits_behind(last, header) || (header.term != last.term && !may_change_term)) break;
    source.entries.push_back(at->second);
  }
  // The note is about the log as it was behind the last hole.
  if (source.last().index > before && at == remains.entries.end())
    source.committed = std::max(source.committed, remains.committed);
  source.known_end = remains.end;
}

// A full disk or damage may have taken the tail of the remains, or their state too. The segments then tell what they can.
Outcome<void> follow_files(const Shard& shard, bool has_state, LogSource& old) {
  const auto nothing_behind = [](const storage::SegmentsEnd& end) { return end.last.index; };
  if (!has_state) {
    const auto followed =
        storage::follow_segment_files(*old.disk, old.wal_dir(), old.folder, old.log_id, nothing_behind,
                                      shard.found.wal.may_have_held_segments(), old.state);
    if (!followed) return failed(followed.error());
    return {};
  }
  const auto files = storage::list_segment_files(*old.disk, old.folder, old.log_id);
  if (!files) return failed(files.error());
  const auto followed =
      storage::follow_segments_end(*old.disk, old.wal_dir(), old.log_id, *files, nothing_behind, old.state);
  if (!followed) return failed(followed.error());
  return {};
}

// A broker has set the log aside and begun it anew. The old copy counts if it reaches further.
Outcome<void> prefer_set_aside(const Shard& shard, LogSource& source) {
  const std::string folder = shard.damaged_folder_of(source.log_id);
  if (!source.disk->list(folder)) return {};
  auto all = storage::read_remains(*source.disk, folder + "/" + storage::kRemainsName);
  if (!all) return failed(all.error());
  const bool has_state = all->contains(source.log_id);
  const storage::Remains& remains = (*all)[source.log_id];
  LogSource old{.disk = source.disk,
                .log_id = source.log_id,
                .store_dir = source.store_dir,
                .folder = folder,
                .is_alone = source.is_alone,
                .state = remains.state,
                .committed = remains.committed};
  if (remains.entries.empty())
    if (auto followed = follow_files(shard, has_state, old); !followed) return followed;
  for (const auto& [index, entry] : remains.entries)
    if (index == old.last().index + 1) old.entries.push_back(entry);
  if (remains.state.hard.doubt == source.state.hard.doubt) old.known_end = remains.end;
  old.state.hard = source.state.hard;
  if (old.last().index > source.last().index) source = std::move(old);
  return {};
}

Outcome<void> find_cut_segments(LogSource& source) {
  const storage::SegmentsEnd& end = source.state.end;
  for (const storage::SegmentFile& file : source.segments) {
    if (file.is_compacted()) continue;
    std::uint64_t bytes = file.footer ? file.footer->position : 0;
    if (file.first == end.first) {
      bytes = end.bytes;
    } else if (!file.footer) {
      const auto walked = storage::walk_segment(*source.disk, source.wal_dir(), source.log_id, file,
                                                {.first = file.first, .last = end.last.index},
                                                [&](const storage::SoundEntry& sound) { bytes = sound.end; });
      if (!walked) return failed(walked.error());
    }
    if (file.bytes < bytes) source.cut.insert(file.first);
  }
  return {};
}

Outcome<void> read_files(LogSource& source) {
  auto files = storage::list_segment_files(*source.disk, source.folder, source.log_id);
  if (!files) return failed(files.error());
  source.segments = std::move(*files);
  std::erase_if(source.segments, [&](const storage::SegmentFile& file) {
    return file.first <= source.state.start.index || file.first > source.state.end.last.index;
  });
  if (auto found = find_cut_segments(source); !found) return found;
  const auto snapshot = storage::read_snapshot_file(*source.disk, source.folder + "/snapshot", source.log_id);
  if (!snapshot && !snapshot.error().is_damage()) return failed(snapshot.error());
  if (!snapshot || !*snapshot) return {};
  if (auto saved = multiraft::decode_saved_state((*snapshot)->state))
    source.snapshot = LogSource::Snapshot{(*snapshot)->applied, std::move(*saved)};
  return {};
}

}  // namespace

Outcome<LogSource> LogSource::open(env::Disk& disk, const Shard& shard, LogId log_id, bool is_alone) {
  LogSource source{.disk = &disk,
                   .log_id = log_id,
                   .store_dir = shard.dir,
                   .folder = shard.folder_of(log_id),
                   .is_alone = is_alone};
  const auto found = shard.found.logs.find(log_id);
  if (found == shard.found.logs.end()) {
    source.state.hard.doubt.open = true;
    return source;
  }
  source.state = found->second.state;
  source.entries = found->second.tail;
  source.committed = found->second.committed;
  source.doubles = found->second.doubles;
  source.has_notes = shard.found.wal.version >= storage::kWalVersionOfNotes;
  source.known_end = source.last().next_offset;
  if (source.state.hard.doubt.open) {
    const auto remains = shard.found.remains.find(log_id);
    add_remains(remains == shard.found.remains.end() ? storage::Remains{} : remains->second, source);
    if (auto done = prefer_set_aside(shard, source); !done) return unexpected(done.error());
  }
  source.committed = std::min(source.committed, source.last().index);  // borrowed entries may follow
  if (auto done = read_files(source); !done) return unexpected(done.error());
  return source;
}

Outcome<void> LogSource::walk(Index from, const Visitor& visit) const {
  auto lent = std::ranges::lower_bound(borrowed, from, {}, [](const Entry& one) { return one.header.index; });
  const auto visit_own = [&](const Entry& entry, bool is_kept) {
    for (; lent != borrowed.end() && lent->header.index <= entry.header.index; ++lent)
      if (lent->header.index < entry.header.index) visit(*lent, false);
    visit(entry, is_kept);
  };
  for (std::size_t i = 0; i < segments.size(); ++i) {
    const Index end = i + 1 < segments.size() ? segments[i + 1].first - 1 : state.end.last.index;
    if (end < from) continue;
    const auto take = [&](const storage::SoundEntry& sound) {
      if (sound.entry.header.index >= from) visit_own(sound.entry, sound.is_kept);
    };
    const auto done = storage::walk_segment(*disk, wal_dir(), log_id, segments[i],
                                            {.first = segments[i].first, .last = end}, take);
    if (!done) return failed(done.error());
  }
  for (const Entry& entry : entries)
    if (entry.header.index >= from) visit_own(entry, false);
  for (; lent != borrowed.end(); ++lent) visit(*lent, false);
  return {};
}

}  // namespace kontiki::recovery
