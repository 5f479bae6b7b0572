// Store: reading a log over its segments and its tail.
#include "storage/codec.h"
#include "storage/store_parts.h"

#include <fmt/format.h>

#include <algorithm>

namespace kontiki::storage {
namespace {

constexpr std::size_t kChunkBytesMin = 32u << 10;
constexpr std::size_t kChunkBytesMax = 4u << 20;
constexpr std::size_t kSearchChunkBytes = 64u << 10;
constexpr std::size_t kSearchStepBytes = 512u << 10;  // that a lookup passes before the shard serves others
constexpr std::size_t kReservedEntriesMax = 128;
constexpr std::int64_t kNoTimestamp = std::numeric_limits<std::int64_t>::min();  // below any

std::size_t chunk_for(std::size_t bytes_max) {
  return std::clamp(bytes_max, kChunkBytesMin - 4096, kChunkBytesMax - 4096) + 4096;
}

Error not_found(LogId log_id, std::string_view what, auto asked, auto first, auto end) {
  return {ErrorCode::kNotFound,
          fmt::format("log {}: {} {} is not in the log [{}, {})", log_id.value, what, asked, first, end)};
}

Error broken(const Log& log) {
  return {ErrorCode::kDamaged, *log.damage};
}

// One call's part of a lookup by time in one segment.
struct SearchStep {
  SearchProgress* progress;  // null: the step has no limit
  Offset from;
  std::size_t bytes = 0;
  bool is_over = false;

  // Notes an entry that the lookup has passed. False if the step ends with it.
  bool pass(const EntryHeader& header, const Slice& payload) {
    if (progress == nullptr) return true;
    progress->from = std::max(progress->from, header.next_offset());
    bytes += kSegmentEntryBytes + payload.size();
    is_over = bytes >= kSearchStepBytes && progress->from > from;
    return !is_over;
  }
};

Error step_is_over() {
  return {ErrorCode::kNotCached, "the lookup goes on in another turn"};
}

StoreParts::Span span_of(Offset from, Index last, const SearchProgress* progress) {
  if (progress == nullptr) return {from, last};
  return {std::max(from, progress->from), last, Wait::kNo};
}

Segments::How searching(const StoreParts::Span& span) {
  const auto passes = [span](const LostEntries& lost) {
    return !lost.has_offsets() || lost.to <= span.from || lost.first > span.last;
  };
  return {.chunk_bytes = kSearchChunkBytes, .wait = span.wait, .reads_on = false, .passes = passes};
}

}  // namespace

bool StoreParts::Collect::is_full(const EntryHeader& header, std::size_t payload_bytes) const {
  return header.index > last || (!entries.empty() && bytes + payload_bytes > bytes_max);
}

bool StoreParts::Collect::add(Entry entry) {
  if (is_full(entry.header, entry.payload.size())) return false;
  bytes += entry.payload.size();
  entries.push_back(std::move(entry));
  return true;
}

bool StoreParts::Collect::ends_before(const Result<void, Error>& read) const {
  return !read && read.error().may_end_read() && !entries.empty();
}

void StoreParts::note_cold_read(Log& log) {
  log.read_at = wal.staging_file();
  wal.note_cold_read();
}

Result<bool, Error> StoreParts::read_segments(Log& log, Index first, Collect& out) {
  note_cold_read(log);
  const auto begin = std::ranges::lower_bound(log.segments, first, {}, &Segment::last);
  for (auto segment = begin; segment != log.segments.end(); ++segment) {
    if (segment->first() > out.last) return false;
    Offset next_offset = segment->prev.next_offset;
    bool full = false;
    const std::size_t had = out.entries.size();
    const auto visit = [&](const EntryHeader& header, const Slice& payload) {
      if (header.index >= first) out.add({header, payload});
      next_offset = header.next_offset();
      return true;
    };
    const ReadHint& hint = log.hint;
    const bool hinted = hint.segment == segment->first() && hint.next == std::max(first, segment->first());
    const auto stops = [&](const EntryHeader& header, std::size_t payload_bytes) {
      return full = header.index >= first && out.is_full(header, payload_bytes);
    };
    const auto passes = [&](const LostEntries& lost) {
      if (lost.last < first) next_offset = lost.to;
      return lost.last < first;
    };
    const Segments::How how{
        .chunk_bytes = chunk_for(out.bytes_max), .wait = out.wait, .stops = stops, .passes = passes};
    Segments::Place end{hint.next, hint.position};
    const auto read = hinted
                          ? segments.scan(log, *segment, how, end, visit)
                          : segments.scan_after(
                                log, *segment, [&](const IndexEntry& block) { return block.index <= first; },
                                how, end, visit);
    const bool ends_early = out.ends_before(read);
    if (!read && !ends_early) return unexpected(read.error());
    if (ends_early ? out.entries.size() > had : !out.entries.empty())
      log.hint = {segment->first(), end.index, next_offset, end.position};
    if (full || ends_early) return false;
  }
  return true;
}

Result<std::vector<Entry>, Error> Store::read(LogId log_id, Index first, Index last, std::size_t bytes_max,
                                              Wait wait) {
  Log& log = parts_->find(log_id);
  if (first <= log.start.index || first > log.last()) {
    return unexpected(
        not_found(log_id, "entry", first.value, log.start.index.value + 1, log.last().value + 1));
  }
  StoreParts::Collect out{.last = std::min(last, log.last()), .bytes_max = bytes_max, .wait = wait};
  const Index in_segments = log.segments_end().index;
  if (first <= in_segments) {
    if (log.damage) return unexpected(broken(log));
    const auto more = parts_->read_segments(log, first, out);
    if (!more) return unexpected(more.error());
    if (!*more) return std::move(out.entries);
  }
  if (first <= out.last)
    out.entries.reserve(std::min<std::size_t>(out.last - first + 1, kReservedEntriesMax));
  for (Index i = std::max(first, in_segments + 1); i <= out.last; ++i) {
    const Entry& entry = log.tail.at(i).entry;
    if (!out.add(entry)) break;
  }
  return std::move(out.entries);
}

Result<std::vector<Entry>, Error> Store::read_from_offset(LogId log_id, Offset from, Index last,
                                                          std::size_t bytes_max, Wait wait) {
  const bool is_once = wait == Wait::kNoAndOnce;
  if (is_once) wait = Wait::kNo;
  Log& log = parts_->find(log_id);
  if (from < log.start.next_offset || from > log.next_offset()) {
    return unexpected(
        not_found(log_id, "offset", from.value, log.start.next_offset.value, log.next_offset().value));
  }
  StoreParts::Collect out{.last = std::min(last, log.last()), .bytes_max = bytes_max};
  const auto wanted = [&](const EntryHeader& header) {
    return header.kind == EntryKind::kData && header.next_offset() > from;
  };
  // Share groups may put millions of commands behind a batch. The next read finds its batch without them.
  constexpr std::size_t kPassedBytesMax = 128u << 10;
  std::size_t passed_bytes = 0;
  const auto passes_too_much = [&](const EntryHeader& header, std::size_t payload_bytes) {
    if (!wanted(header) && !out.entries.empty()) passed_bytes += sizeof(Entry) + payload_bytes;
    return passed_bytes > kPassedBytesMax;
  };
  const bool is_in_segments = from < log.segments_end().next_offset;
  const auto cached =
      is_in_segments ? parts_->segments.read_cache().from_offset(log_id, from) : std::span<const Entry>();
  for (const Entry& entry : cached)
    if (!out.add(entry)) return std::move(out.entries);
  if (is_in_segments && cached.empty()) {
    if (log.damage) return unexpected(broken(log));
    ReadCache& cache = parts_->segments.read_cache();
    if (const Entry* begun = cache.begun(log_id, from); begun != nullptr && out.add(*begun))
      return std::move(out.entries);
    if (!is_once) parts_->note_cold_read(log);
    const auto begin = std::ranges::upper_bound(log.segments, from, {}, &Segment::next_offset);
    for (auto segment = begin; segment != log.segments.end() && segment->first() <= out.last; ++segment) {
      bool full = false;
      bool visited = false;
      Offset next_offset = from;
      const auto visit = [&](const EntryHeader& header, const Slice& payload) {
        if (wanted(header) && out.add({header, payload}) && header.base_offset < from && !is_once)
          cache.add_begun(log_id, out.entries.back());
        visited = true;
        next_offset = header.next_offset();
        return true;
      };
      const ReadHint& hint = log.hint;
      const bool hinted = hint.segment == segment->first() && hint.offset == from && segment == begin;
      const auto stops = [&](const EntryHeader& header, std::size_t payload_bytes) {
        return full = header.index > out.last || (wanted(header) && out.is_full(header, payload_bytes)) ||
                      passes_too_much(header, payload_bytes);
      };
      // The hint must not lead a later read past lost offsets.
      const auto passes = [&](const LostEntries& lost) {
        if (lost.has_offsets() && lost.to > from) return false;
        next_offset = lost.to;
        return true;
      };
      const Segments::How how{
          .chunk_bytes = chunk_for(bytes_max), .wait = wait, .stops = stops, .passes = passes};
      Segments::Place place{hint.next, hint.position};
      const auto read =
          hinted ? parts_->segments.scan(log, *segment, how, place, visit)
                 : parts_->segments.scan_after(
                       log, *segment, [&](const IndexEntry& block) { return block.offset <= from; }, how,
                       place, visit);
      const bool cut_short = out.ends_before(read);
      if (!read && !cut_short) {
        // Many commands may follow the hint. The index leads the next read past them.
        if (hinted && visited) log.hint = {};
        return unexpected(read.error());
      }
      if (read || visited) log.hint = {segment->first(), place.index, next_offset, place.position};
      if (passed_bytes > kPassedBytesMax) log.hint = {};
      if (full || cut_short) return std::move(out.entries);
    }
  }
  if (log.tail.empty()) return std::move(out.entries);
  // The tail's entries stand in the order of their offsets: find the first that ends after `from`.
  Index low = log.tail.first();
  for (Index high = log.tail.last() + 1; low < high;) {
    const Index middle = low + (high - low) / 2;
    if (log.tail.at(middle).entry.header.next_offset() > from) {
      high = middle;
    } else {
      low = middle + 1;
    }
  }
  for (; low <= out.last; ++low) {
    const Entry& entry = log.tail.at(low).entry;
    if (passes_too_much(entry.header, entry.payload.size())) break;
    if (wanted(entry.header) && !out.add(entry)) break;
  }
  return std::move(out.entries);
}

void Store::load(const Piece& piece, env::Task done, const std::shared_ptr<Pins>& pins) {
  if (pins == nullptr) return parts_->load(piece, std::move(done));
  const auto file = parts_->files.get(piece.path, env::OpenMode::kRead);
  const auto pin = file ? parts_->files.pins().add(pins, piece) : nullptr;
  if (pin == nullptr) return parts_->load(piece, std::move(done));
  (*file)->read_async(pin->range, parts_->executor,
                      [pin, done = std::move(done)](env::DiskResult<Slice> loaded) mutable {
                        pin->loaded = std::move(loaded);
                        done();
                      });
}

void StoreParts::load(const Piece& piece, env::Task done) {
  const auto file = files.get(piece.path, env::OpenMode::kRead);
  if (!file) return executor.post(std::move(done));  // the next read says why
  if (piece.is_for_workers) (*file)->hurry_loads();
  Loaded& loaded = segments.loaded();
  const bool is_expected = loaded.expect(piece.path, piece.at, piece.payload_bytes);
  auto finished = [&loaded, weak = std::weak_ptr(alive), path = piece.path, at = piece.at, is_expected,
                   done = std::move(done)](Slice payload) mutable {
    if (is_expected && !weak.expired()) loaded.arrived(path, at, std::move(payload));
    done();
  };
  // Behind a smaller payload the piece brings others, which only the system's memory can hold.
  if (is_expected && piece.is_read_once && 2 * piece.payload_bytes >= piece.bytes)
    return (*file)->read_direct_async(piece.at, piece.payload_bytes, executor, std::move(finished));
  (*file)->cache_async(piece.at, piece.bytes, Buffer(is_expected ? piece.payload_bytes : 0), executor,
                       std::move(finished));
}

Result<std::optional<TimestampOffset>, Error> StoreParts::first_in_segment(Log& log, Segment& segment,
                                                                           std::int64_t timestamp_ms,
                                                                           Span span,
                                                                           SearchProgress* progress) {
  std::optional<TimestampOffset> found;
  SearchStep step{progress, span.from};
  const auto visit = [&](const EntryHeader& header, const Slice& payload) {
    if (header.index > span.last) return false;
    if (!span.has(header) || header.max_timestamp < timestamp_ms) return step.pass(header, payload);
    found = TimestampOffset{header.max_timestamp, header, payload};
    return false;
  };
  const auto before = [&](const IndexEntry& block) {
    return block.max_timestamp < timestamp_ms || block.offset <= span.from;
  };
  Segments::Place place;
  const auto read = segments.scan_after(log, segment, before, searching(span), place, visit);
  if (!read) return unexpected(read.error());
  if (step.is_over) return unexpected(step_is_over());
  return found;
}

Result<std::optional<TimestampOffset>, Error> Store::find_timestamp(LogId log_id, std::int64_t timestamp_ms,
                                                                    Offset from, Index last,
                                                                    SearchProgress* progress) {
  Log& log = parts_->find(log_id);
  if (log.damage) return unexpected(broken(log));
  const StoreParts::Span span = span_of(from, std::min(last, log.last()), progress);
  for (Segment& segment : log.readable_segments()) {
    if (segment.first() > last) return std::nullopt;
    if (segment.max_timestamp < timestamp_ms || segment.next_offset <= span.from) continue;
    auto found = parts_->first_in_segment(log, segment, timestamp_ms, span, progress);
    if (!found || *found) return found;
  }
  for (Index i = log.segments_end().index + 1; i <= span.last; ++i) {
    const Entry& entry = log.tail.at(i).entry;
    if (span.has(entry.header) && entry.header.max_timestamp >= timestamp_ms)
      return TimestampOffset{entry.header.max_timestamp, entry.header, entry.payload};
  }
  return std::nullopt;
}

// The largest timestamp of the data of `span` within the segment; kNoTimestamp if there is none.
Result<std::int64_t, Error> StoreParts::max_timestamp_in(Log& log, Segment& segment, Span span,
                                                         SearchProgress* progress) {
  std::int64_t best = kNoTimestamp;
  // What the index says of the entries before a block holds for the whole segment up to there. If the span
  // begins with the segment that is an answer. If it begins later and ends with the segment, as after a
  // deletion, it tells that the segment's largest comes behind the first block of the span.
  const bool whole_front = segment.prev.next_offset >= span.from;
  std::optional<IndexEntry> first_block;
  // Only the first segment of a span can be cut at its front, and only that one may be read to its end.
  SearchStep step{whole_front ? nullptr : progress, span.from};
  const auto visit = [&](const EntryHeader& header, const Slice& payload) {
    if (first_block && segment.last <= span.last && segment.max_timestamp > first_block->max_timestamp) {
      best = segment.max_timestamp;
      return false;
    }
    if (header.index > span.last) return false;
    if (span.has(header)) {
      best = std::max(best, header.max_timestamp);
      if (step.progress != nullptr &&
          (!progress->newest || header.max_timestamp > progress->newest->timestamp))
        progress->newest = TimestampOffset{header.max_timestamp, header, payload};
    }
    return step.pass(header, payload);
  };
  std::int64_t before_block = -1;
  const auto before = [&](const IndexEntry& block) {
    if (!whole_front) {
      const bool is_before = block.offset <= span.from;
      if (!is_before && (!first_block || block.index < first_block->index)) first_block = block;
      return is_before;
    }
    if (block.index > span.last) return false;
    before_block = std::max(before_block, block.max_timestamp);
    return true;
  };
  Segments::Place place;
  const auto read = segments.scan_after(log, segment, before, searching(span), place, visit);
  if (!read) return unexpected(read.error());
  if (step.is_over) return unexpected(step_is_over());
  return before_block >= 0 ? std::max(best, before_block) : best;
}

Result<std::optional<TimestampOffset>, Error> Store::find_max_timestamp(LogId log_id, Offset from, Index last,
                                                                        SearchProgress* progress) {
  Log& log = parts_->find(log_id);
  if (log.damage) return unexpected(broken(log));
  // The newest batch so far has been deleted, and the next newest may be among those that were passed.
  if (progress != nullptr && progress->newest && progress->newest->header.next_offset() <= from)
    *progress = {};
  const StoreParts::Span span = span_of(from, std::min(last, log.last()), progress);
  std::int64_t best = kNoTimestamp;
  const Entry* in_tail = nullptr;
  for (Index i = log.segments_end().index + 1; i <= span.last; ++i) {
    const Entry& entry = log.tail.at(i).entry;
    if (!span.has(entry.header) || entry.header.max_timestamp <= best) continue;
    best = entry.header.max_timestamp;
    in_tail = &entry;
  }
  // Segments come before the tail, and of equals the first counts.
  Segment* holder = nullptr;
  const auto is_better = [&](const Segment& segment, std::int64_t largest) {
    const bool is_first = holder == nullptr || segment.first() < holder->first();
    return largest > best || (largest == best && is_first && best != kNoTimestamp);
  };
  // Those that are cut by the span come last: they may have to be read, unless another one has a larger one.
  for (const bool whole : {true, false}) {
    for (Segment& segment : log.readable_segments()) {
      if (segment.first() > span.last) break;
      const bool is_whole = segment.last <= span.last && segment.prev.next_offset >= span.from;
      const bool has_data = segment.next_offset > std::max(segment.prev.next_offset, span.from);
      if (is_whole != whole || !has_data || !is_better(segment, segment.max_timestamp)) continue;
      std::int64_t largest = segment.max_timestamp;
      if (!whole) {
        const auto part = parts_->max_timestamp_in(log, segment, span, progress);
        if (!part) return unexpected(part.error());
        largest = *part;
      }
      if (!is_better(segment, largest)) continue;
      best = largest;
      holder = &segment;
    }
  }
  if (progress != nullptr && progress->newest && progress->newest->timestamp >= best) return progress->newest;
  if (holder != nullptr) return parts_->first_in_segment(log, *holder, best, span, nullptr);
  if (in_tail == nullptr) return std::nullopt;
  return TimestampOffset{best, in_tail->header, in_tail->payload};
}

}  // namespace kontiki::storage
