// Segments, recovery. The newest state of the log in the WAL names the log's start and its durable end.
// Everything between is acknowledged and must be there; everything else is a leftover.
#include "storage/codec.h"
#include "storage/segments/segment_walk.h"
#include "storage/segments/segments.h"
#include "storage/wal/wal_scan.h"

#include <fmt/format.h>

#include <algorithm>

namespace kontiki::storage {
namespace {

// The terms and configurations of a segment, from its blocks or its summary.
void adopt(Log& log, const std::vector<IndexEntry>& entries, Index last,
           std::vector<EntryHeader>& configurations) {
  for (std::size_t i = 0; i < entries.size(); ++i) {
    const IndexEntry& entry = entries[i];
    if (entry.type == IndexEntryType::kFooter) continue;
    const bool more = i + 1 < entries.size() && entries[i + 1].type != IndexEntryType::kFooter;
    log.push_term(entry.term, more ? entries[i + 1].index - 1 : last);
    if (entry.kind == EntryKind::kConfiguration) {
      configurations.push_back({.index = entry.index,
                                .term = entry.term,
                                .base_offset = entry.offset,
                                .offset_count = 0,
                                .max_timestamp = -1,
                                .kind = EntryKind::kConfiguration});
    }
  }
}

bool in_order(const std::vector<IndexEntry>& entries) {
  for (std::size_t i = 1; i < entries.size(); ++i) {
    if (entries[i].type == IndexEntryType::kFooter) continue;
    if (entries[i].index <= entries[i - 1].index || entries[i].term < entries[i - 1].term ||
        entries[i].position <= entries[i - 1].position) {
      return false;
    }
  }
  return true;
}

}  // namespace

Result<void, Error> Segments::recover(Log& log, std::vector<EntryHeader>& configurations) {
  const auto forget = [&] {
    log.segments.clear();
    log.terms.clear();
    configurations.clear();
  };
  auto done = recover_all(log, configurations);
  if (!done && done.error().code == ErrorCode::kUnreadable) {  // once more: devices stumble
    forget();
    done = recover_all(log, configurations);
  }
  if (done || !done.error().is_damage()) return done;
  log.damage = fmt::format("log {}: {}", log.id.value, done.error().message);
  forget();
  return {};
}

// The first indexes of the segments that hold (start, durable]; files beside them are removed.
Result<std::vector<Index>, Error> Segments::list_live(const Log& log, const std::vector<std::string>& names) {
  const std::string folder = folder_of(log.id);
  std::vector<Index> firsts;
  bool removed = false;
  for (const auto& name : names) {
    // Such a copy was not put in place.
    if (const auto copied = parse_number_name(name, kCopySuffix)) {
      remove_copy(log.id, Index(*copied));
      removed = true;
    }
  }
  for (const std::uint64_t number : segment_numbers(names)) {
    const Index at(number);
    if (has_original(log.held->segments, at)) continue;
    if (at <= log.start.index || at > log.durable.last.index) {
      remove_files(log.id, at);
      removed = true;
    } else {
      firsts.push_back(at);
    }
  }
  // One without an index may have just taken the place of another (see replace()), by a process that died
  // before the name was durable.
  const bool replaced = std::ranges::any_of(firsts, [&](Index first) {
    return !std::ranges::binary_search(names, number_name(first.value, ".idx"));
  });
  // For good, or a power loss could bring them back among newer ones.
  if (removed || replaced) require(disk_.sync_dir(folder), "sync the folder", folder);
  if (log.durable.last.index <= log.start.index) return firsts;
  if (firsts.empty() || firsts.front() != log.start.index + 1) {
    return unexpected(damaged(path_of(log.id, log.start.index + 1), 0, "the first segment is missing"));
  }
  if (firsts.back() != log.durable.first) {
    return unexpected(damaged(path_of(log.id, log.durable.first), 0, "the last segment is missing"));
  }
  return firsts;
}

Result<void, Error> Segments::recover_all(Log& log, std::vector<EntryHeader>& configurations) {
  const std::string folder = folder_of(log.id);
  auto names = disk_.list(folder);
  if (!names && names.error() == env::DiskError::kNotFound) names.emplace();
  if (!names) return unexpected(io_error("list", folder, names.error()));
  const auto firsts = list_live(log, *names);
  if (!firsts) return unexpected(firsts.error());
  if (auto held = recover_held(log); !held) return held;
  LogStart prev = log.start;
  for (std::size_t i = 0; i < firsts->size(); ++i) {
    const std::string path = path_of(log.id, (*firsts)[i]);
    Segment segment;
    segment.prev = prev;
    const auto read = read_header(log, segment);
    if (!read) return unexpected(read.error());
    const SegmentHeader header = read->value_or(SegmentHeader{.log_id = log.id, .prev = prev});
    if (!is_known_segment(header.version))
      return unexpected(other_format(path, header.version, kHeldVersion));
    if (header.log_id != log.id || header.prev != prev) {
      return unexpected(damaged(
          path, 16,
          fmt::format("the segment does not follow on entry {}, or is another group's", prev.index.value)));
    }
    segment.version = header.version;
    segment.compacted_ms = header.compacted_ms;
    const bool newest = i + 1 == firsts->size();
    const Index last = newest ? log.durable.last.index : (*firsts)[i + 1] - 1;
    // The newest one may have become shorter since its length was recorded, if it was compacted.
    const bool grows = newest && read->has_value() && !segment.is_compacted();
    const auto found = grows ? recover_active(log, segment) : recover_sealed(log, segment, last);
    if (!found) return unexpected(found.error());
    adopt(log, *found, segment.last, configurations);
    log.segments.push_back(segment);
    prev = log.segments_end();
  }
  if (prev != log.durable.last && log.durable.last.index > log.start.index) {
    return unexpected(damaged(path_of(log.id, log.durable.first), 0,
                              "the segments do not end with the entry that the write-ahead log names"));
  }
  // These go only from a sound log. The state of a damaged one may be older than the copy that has its jobs.
  bool removed = false;
  for (const std::string& name : *names) removed |= remove_if_unlisted(log.id, log.held->segments, name);
  if (removed) require(disk_.sync_dir(folder), "sync the folder", folder);
  return {};
}

Result<std::vector<IndexEntry>, Error> Segments::recover_sealed(const Log& log, Segment& segment,
                                                                Index last) {
  segment.sealed = true;
  const std::string path = path_of(log.id, segment);
  const auto opened = files_.get(path, env::OpenMode::kRead);
  if (!opened && opened.error() != env::DiskError::kNotFound)
    return unexpected(io_error("open", path, opened.error()));
  const auto size = opened ? (*opened)->size() : 0;
  if (!size) return unexpected(io_error("read", path, size.error()));
  // It may be longer than it was: what was cut off comes back if the power fails before that is durable.
  segment.bytes = *size;
  segment.last = last;

  const std::string index_path = index_path_of(log.id, segment);
  const auto index = files_.get(index_path, env::OpenMode::kRead);
  const auto index_size = index ? (*index)->size() : env::DiskResult<std::uint64_t>(0);
  const auto header = read_at(index_path, 0, kIndexHeaderBytes);
  if (index_size && header && is_index_header(header->bytes(), log.id, segment.first())) {
    const std::uint64_t count = (*index_size - kIndexHeaderBytes) / kIndexEntryBytes;
    // The summary is short; look for where it begins from the end on.
    std::vector<IndexEntry> summary;
    for (std::uint64_t at = count; at > 0;) {
      const std::uint64_t from = at > 64 ? at - 64 : 0;
      const auto part = read_index(log, segment, from, at - from);
      if (!part) break;
      auto begin = part->end();
      while (begin != part->begin() && (begin - 1)->type != IndexEntryType::kBlock) --begin;
      summary.insert(summary.begin(), begin, part->end());
      at = from;
      if (begin != part->begin()) break;
    }
    if (summary.size() >= 2 && summary.back().type == IndexEntryType::kFooter) {
      const IndexEntry& footer = summary.back();
      if (footer.index == last && summary.front().index == segment.first() && summary.size() < count &&
          in_order(summary)) {
        if (footer.position > segment.bytes)
          suspect_whole(log, segment, damaged(path, *size, "the file ends too early"));
        segment.bytes = footer.position;
        segment.command_bytes = command_bytes_before(footer);
        segment.next_offset = footer.offset;
        segment.max_timestamp = footer.max_timestamp;
        segment.index_entries = count - summary.size();
        return summary;
      }
    }
  }
  return rebuild_index(log, segment);
}

Result<std::vector<IndexEntry>, Error> Segments::recover_active(const Log& log, Segment& segment) {
  const std::string path = path_of(log.id, segment);
  const auto opened = files_.get(path, env::OpenMode::kWrite);
  if (!opened) return unexpected(io_error("open", path, opened.error()));
  const auto size = (*opened)->size();
  if (!size) return unexpected(io_error("read", path, size.error()));
  if (log.durable.bytes < kSegmentHeaderBytes || *size < log.durable.bytes) {
    return unexpected(damaged(path, *size, fmt::format("the file ends before byte {}", log.durable.bytes)));
  }
  // What stands after the durable end is still in the WAL and comes again.
  require((*opened)->truncate(log.durable.bytes), "cut", path);

  // Take what the index still says, and read on from the last place it leads to.
  Segment known = segment;
  known.last = log.durable.last.index;
  known.bytes = log.durable.bytes;
  std::vector<IndexEntry> blocks;
  const std::string index_path = index_path_of(log.id, segment);
  const auto bytes = read_whole_file(disk_, index_path);
  if (bytes && is_index_header(bytes->bytes(), log.id, segment.first())) {
    for (std::size_t at = kIndexHeaderBytes; at + kIndexEntryBytes <= bytes->size(); at += kIndexEntryBytes) {
      const auto entry = decode_index_entry(bytes->bytes().subspan(at));
      if (!entry || entry->type != IndexEntryType::kBlock || entry->position >= known.bytes) break;
      blocks.push_back(*entry);
    }
  }
  const bool usable = !blocks.empty() && in_order(blocks) && blocks.front().index == segment.first() &&
                      blocks.front().position == kSegmentHeaderBytes;
  if (usable) {
    const IndexEntry from = blocks.back();
    segment.last = from.index - 1;
    segment.next_offset = from.offset;
    segment.bytes = from.position;
    segment.command_bytes = command_bytes_before(from);
    segment.max_timestamp = from.max_timestamp;
    segment.index_entries = blocks.size() - 1;
    segment.bytes_since_index = options_.index_interval_bytes;  // so that its block comes again
    blocks.pop_back();
    Indexer indexer(segment, options_.index_interval_bytes, blocks.empty() ? Term(0) : blocks.back().term);
    const auto scanned = add_to_index(log, known, {from.index, from.position}, from.offset, indexer);
    const auto added = indexer.take();
    blocks.insert(blocks.end(), added.begin(), added.end());
    // Else the index is wrong (or the segment: then the next step finds it).
    if (scanned && segment.last == log.durable.last.index && added.front() == from) {
      write_index(log, segment, encode_index_entries(added));
      return blocks;
    }
  }
  segment = known;
  return rebuild_index(log, segment);
}

}  // namespace kontiki::storage
