#include "recovery/held_files.h"

#include "storage/codec.h"
#include "storage/segments/segments.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

namespace kontiki::recovery {
namespace {

using SoundVisitor = std::function<void(const storage::SoundEntry&)>;

struct HeldReading {
  storage::SegmentFile file;
  std::vector<Lost> lost = {};
  std::optional<LogStart> before = {};  // its first sound entry; none: it has none
  LogStart last = {};                   // its last sound entry
  std::optional<Offset> end = {};       // behind its last record; none: neither the file nor its index tells
  bool is_cut = false;
};

Outcome<HeldReading> read_held(const LogSource& source, const storage::HeldFile& held,
                               const SoundVisitor& visit) {
  const auto file =
      storage::open_segment_file(*source.disk, source.folder, source.log_id, held.first, held.number);
  if (!file) return failed(file.error());
  HeldReading reading{.file = *file,
                      .last = {held.first - 1, Term(0), file->first_offset.value_or(Offset(0))}};
  if (file->header) reading.last = file->header->prev;
  const auto take = [&](const storage::SoundEntry& sound) {
    const EntryHeader& header = sound.entry.header;
    if (!reading.before) reading.before = {held.first - 1, header.term, header.base_offset};
    if (sound.follows_damage)
      reading.lost.push_back(
          {reading.last.index + 1, header.index - 1, reading.last.next_offset, header.base_offset});
    reading.last = storage::FoundLog::end_of(header);
    reading.is_cut = sound.end > file->bytes;
    visit(sound);
  };
  if (source.disk->open(file->path, env::OpenMode::kRead)) {
    const auto walked = storage::walk_segment(*source.disk, source.wal_dir(), source.log_id, *file,
                                              {.first = held.first, .last = held.last}, take);
    if (!walked) return failed(walked.error());
  }
  if (reading.last.index == held.last)
    reading.end = reading.last.next_offset;
  else if (file->footer)
    reading.end = file->footer->offset;
  if (reading.last.index < held.last || !file->header)
    reading.lost.push_back({reading.last.index + 1, held.last, reading.last.next_offset,
                            reading.end.value_or(source.state.start.next_offset)});
  return reading;
}

// A transfer that did not finish has left the others.
std::vector<storage::HeldFile> held_below_start(const LogSource& source) {
  std::vector<storage::HeldFile> files = source.state.held;
  std::erase_if(files, [&](const storage::HeldFile& held) { return held.last > source.state.start.index; });
  return files;
}

// A start would delete these files. Those of an unfinished transfer may be the last copy of their jobs.
Outcome<void> set_aside_unused_held(const LogSource& source, storage::FileSwap& swap) {
  const auto names = source.disk->list(source.folder);
  if (!names && names.error() == env::DiskError::kNotFound) return {};
  if (!names) return failed(storage::io_error("list", source.folder, names.error()));
  std::set<std::uint64_t> used;
  for (const storage::HeldFile& held : held_below_start(source)) used.insert(held.number);
  for (const std::string& name : *names)
    for (const auto suffix : {storage::kHeldSuffix, storage::kHeldIndexSuffix})
      if (const auto number = storage::parse_number_name(name, suffix); number && !used.contains(*number))
        swap.set_aside(source.folder + "/" + name);
  return {};
}

}  // namespace

// The neighbours of a file bound the offsets that it does not tell.
Outcome<std::vector<Lost>> find_lost_held(const LogSource& source) {
  std::vector<Lost> lost;
  Offset reached{0};
  for (const storage::HeldFile& held : held_below_start(source)) {
    const auto reading = read_held(source, held, [](const storage::SoundEntry&) {});
    if (!reading) return unexpected(reading.error());
    const auto first = reading->before ? reading->before->next_offset : reading->file.first_offset;
    for (auto at = lost.rbegin(); first && at != lost.rend() && at->to > *first; ++at) at->to = *first;
    for (const Lost& one : reading->lost)
      lost.push_back({one.first, one.last, std::max(one.from, reached), one.to});
    reached = std::max(reached, reading->end.value_or(reading->last.next_offset));
  }
  return lost;
}

Outcome<std::vector<storage::HeldFile>> mend_held(const LogSource& source, const std::string& folder,
                                                  storage::FileSwap& swap) {
  std::uint64_t number = 0;
  for (const storage::HeldFile& held : source.state.held) number = std::max(number, held.number);
  if (const auto saved = set_aside_unused_held(source, swap); !saved) return unexpected(saved.error());
  std::vector<storage::HeldFile> mended;
  for (const storage::HeldFile& held : held_below_start(source)) {
    const auto reading = read_held(source, held, [](const storage::SoundEntry&) {});
    if (!reading) return unexpected(reading.error());
    if (reading->lost.empty() && !reading->is_cut) {
      mended.push_back(held);
      continue;
    }
    swap.set_aside(reading->file.path);
    swap.set_aside(reading->file.index_path);
    if (!reading->before) continue;
    mended.push_back({held.first, reading->last.index, ++number});
    swap.set_aside(source.folder + "/" + storage::number_name(number, storage::kHeldIndexSuffix));
    storage::NewFile file = swap.add(folder + "/" + storage::number_name(number, storage::kHeldSuffix));
    file.add(storage::encode_segment_header({.version = storage::kHeldVersion,
                                             .log_id = source.log_id,
                                             .prev = *reading->before,
                                             .compacted_ms = storage::Segment::kDirty}));
    const auto copied = read_held(source, held, [&](const storage::SoundEntry& sound) {
      add_to_segment(source.log_id, sound.entry, file);
    });
    if (!copied) return unexpected(copied.error());
    file.finish();
  }
  return mended;
}

}  // namespace kontiki::recovery
