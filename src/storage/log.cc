#include "storage/log.h"

#include <algorithm>

namespace kontiki::storage {

LogStart Log::segments_end() const {
  if (damage) return durable.last;
  if (segments.empty()) return start;
  const Segment& newest = segments.back();
  return {newest.last, term_at(newest.last).value_or(newest.prev.term), newest.next_offset};
}

// Any number of commands may stand before the first record, but few records lack a timestamp.
const EntryHeader* Log::first_dated_in_tail() const {
  constexpr std::uint64_t kUndatedMax = 256;
  if (tail.empty()) return nullptr;
  const Index first = tail.last_below(tail.last(), segments_end().next_offset) + 1;
  for (Index i = first; i <= std::min(tail.last(), first + kUndatedMax); ++i)
    if (const EntryHeader& header = tail.at(i).entry.header; header.max_timestamp >= 0) return &header;
  return nullptr;
}

std::optional<Term> Log::term_at(Index index) const {
  if (index == start.index) return start.term;
  if (index < start.index || (damage && index <= durable.last.index)) return std::nullopt;
  const auto span = std::ranges::lower_bound(terms, index, {}, &TermSpan::last);
  if (span == terms.end()) return std::nullopt;
  return span->term;
}

void Log::push_term(Term term, Index index) {
  if (!terms.empty() && terms.back().term == term) {
    terms.back().last = index;
  } else {
    terms.push_back({term, index});
  }
}

void Log::cut_terms(Index from) {
  while (!terms.empty()) {
    const Index before = terms.size() > 1 ? terms[terms.size() - 2].last : start.index;
    if (before + 1 >= from) {
      terms.pop_back();
      continue;
    }
    terms.back().last = std::min(terms.back().last, from - 1);
    return;
  }
}

void Log::drop_terms(Index to) {
  std::erase_if(terms, [to](const TermSpan& span) { return span.last <= to; });
}

std::vector<IndexRange> Log::kept_ranges() const {
  std::vector<IndexRange> ranges;
  const auto add = [&](Index first, Index last) {
    if (ranges.empty() || ranges.back().last + 1 < first) ranges.push_back({first, last});
    ranges.back().last = last;
  };
  for (const Segment& segment : held->segments)
    if (segment.number == 0 && has_kept_places(segment.version)) add(segment.first(), segment.last);
  Index to = start.index;
  for (const auto& segment : segments) {
    if (has_kept_places(segment.version)) break;
    to = segment.last;
  }
  add(to + 1, Index(std::numeric_limits<std::uint64_t>::max()));
  return ranges;
}

std::span<Segment> Log::held_below_start() {
  Held* all = held.find();
  if (all == nullptr) return {};
  return {all->segments.begin(), std::ranges::upper_bound(all->segments, start.index, {}, &Segment::last)};
}

std::vector<std::reference_wrapper<Segment>> Log::readable_segments() {
  const std::span<Segment> below = held_below_start();
  std::vector<std::reference_wrapper<Segment>> all(below.begin(), below.end());
  all.insert(all.end(), segments.begin(), segments.end());
  return all;
}

Segment* Log::segment_from(Index index) {
  for (const std::span<Segment> part : {held_below_start(), std::span(segments)})
    if (const auto at = std::ranges::lower_bound(part, index, {}, &Segment::last); at != part.end())
      return &*at;
  return nullptr;
}

Segment* Log::find_held(const HeldFile& file) {
  Held* all = held.find();
  if (all == nullptr) return nullptr;
  const auto at = std::ranges::lower_bound(all->segments, file.last, {}, &Segment::last);
  return at != all->segments.end() && at->file() == file ? &*at : nullptr;
}

std::vector<Segment> Log::take_held(const std::function<bool(const Segment&)>& goes) {
  Held& all = held.edit();
  std::vector<Segment> gone, left;
  for (const Segment& segment : all.segments) (goes(segment) ? gone : left).push_back(segment);
  for (const Segment& segment : gone) all.measures.erase(segment.first());
  all.segments = std::move(left);
  return gone;
}

void Log::expect_held(const std::vector<HeldFile>& files) {
  for (const HeldFile& file : files) {
    Segment& segment = held.edit().segments.emplace_back();
    segment.prev.index = file.first - 1;
    segment.last = file.last;
    segment.number = file.number;
    held.edit().fetched_to = file.last;
  }
}

LogState Log::state() const {
  LogState all{hard, start, durable};
  for (const Segment& segment : held->segments) all.held.push_back(segment.file());
  return all;
}

Offset Log::complete_to() const {
  if (segments.empty()) return start.next_offset;
  return is_open() ? segments.back().prev.next_offset : segments.back().next_offset;
}

std::uint64_t Log::size_bytes(Counted counted) const {
  std::uint64_t bytes = tail_bytes(counted);
  for (const auto& segment : segments) bytes += segment.size_bytes(counted);
  return bytes;
}

}  // namespace kontiki::storage
