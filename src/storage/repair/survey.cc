#include "storage/repair/survey.h"

#include <algorithm>
#include <utility>

namespace kontiki::storage {
namespace {

constexpr std::size_t kSurveyStepBytes = 256u << 10;
constexpr std::size_t kSurveyStepGaps = 16;
constexpr std::size_t kUnrecordedGapsMax = 1024;

}  // namespace

Survey::Survey(Suspicion suspicion, const Segment& segment)
    : suspicion_(std::move(suspicion)), at_begin_(segment) {
  const Gap* last = segment.damage == nullptr ? nullptr : segment.damage->gap_at(suspicion_.to);
  if (last != nullptr) suspicion_.to = last->entries.last;
}

Result<void, Error> Survey::begin(Segments& segments, const Log& log, const Segments::How& how) {
  auto blocks = segments.read_blocks(log, at_begin_, how);
  if (!blocks) return unexpected(std::move(blocks.error()));
  blocks_ = std::move(blocks->sound);
  place_ = {at_begin_.first(), kSegmentHeaderBytes};
  offset_ = at_begin_.prev.next_offset;
  const auto after = std::ranges::upper_bound(blocks_, suspicion_.from, {}, &IndexEntry::index);
  if (after != blocks_.begin()) {
    place_ = {std::prev(after)->index, std::prev(after)->position};
    offset_ = std::prev(after)->offset;
  }
  unrecorded_ = place_.index;
  return {};
}

Result<Survey::Progress, Error> Survey::step(Segments& segments, const Log& log, const Segment& segment,
                                             const Segments::How& how) {
  if (place_.index == Index(0))
    if (auto begun = begin(segments, log, how); !begun) return unexpected(std::move(begun.error()));
  std::size_t bytes = 0;
  std::optional<Progress> progress;
  const auto visit = [&](const EntryHeader& header, const Slice& payload) {
    const bool is_beyond = header.index > suspicion_.to;
    if (!gaps_.empty()) {
      // A sound entry knows that better than a damaged one.
      if (!segment.has_gaps()) gaps_.back().entries.to = header.base_offset;
      progress = Progress::kHasGaps;
    } else if (is_beyond && bytes_beyond_ >= suspicion_.bytes_beyond) {
      progress = Progress::kDone;
    } else if (bytes >= kSurveyStepBytes) {
      progress = Progress::kGoesOn;
    }
    if (progress) return false;
    bytes += kSegmentEntryBytes + payload.size();
    if (is_beyond) bytes_beyond_ += kSegmentEntryBytes + payload.size();
    offset_ = header.next_offset();
    return true;
  };
  for (std::size_t gaps = 0; gaps < kSurveyStepGaps; ++gaps) {
    const auto scanned = segments.scan_sound(log, segment, how, place_, visit);
    if (!scanned && !scanned.error().is_damage()) return unexpected(scanned.error());
    if (progress) return *progress;
    if (place_.index > segment.last) return Progress::kDone;
    if (!scanned && suspicion_.why.empty()) suspicion_.why = scanned.error().message;
    const bool is_certain = scanned || scanned.error().code == ErrorCode::kDamaged;
    if (auto passed = step_over(segments, log, segment, how, is_certain); !passed)
      return unexpected(std::move(passed.error()));
  }
  return gaps_.size() >= kUnrecordedGapsMax ? Progress::kHasGaps : Progress::kGoesOn;
}

// Without the length of the damaged entry, the next known place is the next one in the index.
Result<void, Error> Survey::step_over(Segments& segments, const Log& log, const Segment& segment,
                                      const Segments::How& how, bool is_certain) {
  const auto after = std::ranges::upper_bound(blocks_, place_.position, {}, &IndexEntry::position);
  const bool is_last = after == blocks_.end();
  Gap gap{.entries = {.first = place_.index,
                      .last = is_last ? segment.last : after->index - 1,
                      .from = offset_,
                      .to = is_last ? segment.next_offset : after->offset,
                      .is_certain = is_certain},
          .position = place_.position,
          .end = is_last ? segment.bytes : after->position};
  Segments::Remains remains{.place = place_, .offset = offset_, .limit = gap.end};
  const bool is_held =
      segment.last <= log.start.index;  // then a peer's entry may be shorter than this one was
  const Patch* patch =
      segment.damage != nullptr && !is_held ? segment.damage->patch_at(place_.index) : nullptr;
  if (patch != nullptr) remains.known = &*patch->entry;
  const auto found = segments.identify(log, segment, how, remains);
  if (!found) return unexpected(found.error());
  if (*found && (is_held || (*found)->entry.header.term == log.term_at(place_.index))) {
    const EntryHeader& header = (*found)->entry.header;
    const std::uint64_t end = place_.position + (*found)->entry_bytes;
    const bool has_more = gap.entries.last > header.index && end < gap.end;
    const bool fits =
        header.index <= gap.entries.last && end <= gap.end && header.next_offset() <= gap.entries.to;
    if (fits && (has_more || segment.has_gaps())) {
      gap.entries = {header.index, header.index, header.base_offset, header.next_offset(), is_certain};
      gap.end = end;
    }
    if (gap.entries.first == gap.entries.last && gap.entries.first == header.index) {
      if (patch == nullptr) gap.crc = (*found)->entry.crc;
      if ((*found)->payload) corrected_.push_back({header, Slice::copy_of((*found)->payload->bytes())});
    }
  }
  place_ = {gap.entries.last + 1, gap.end};
  offset_ = gap.entries.to;
  gaps_.push_back(gap);
  return {};
}

bool Survey::record(Segment& segment) {
  const Index from = std::exchange(unrecorded_, place_.index);
  if (segment.damage == nullptr && gaps_.empty()) return false;
  if (segment.damage == nullptr)
    segment.damage = std::make_shared<SegmentDamage>(SegmentDamage{suspicion_.why});
  SegmentDamage& damage = *segment.damage;
  std::vector<LostEntries> before;
  for (auto gap = damage.gaps.lower_bound(from);
       gap != damage.gaps.end() && gap->second.entries.first < place_.index; gap = damage.gaps.erase(gap))
    before.push_back(gap->second.entries);
  const bool changes = !corrected_.empty() || !std::ranges::equal(before, gaps_, {}, {}, &Gap::entries);
  for (const Gap& gap : std::exchange(gaps_, {})) damage.gaps.emplace(gap.entries.last, gap);
  for (const Entry& entry : std::exchange(corrected_, {}))
    damage.add_patch({entry.header.index, entry.header.index, entry});
  if (damage.gaps.empty() && damage.remedy == Remedy::kNone) segment.damage.reset();
  return changes;
}

}  // namespace kontiki::storage
