// Eras: a log that goes back in time continues in a new era of terms, and skips the numbers that it may have given out
// meanwhile. All ways back share these distances. See docs/design/repair.md.
#pragma once

#include "model/ids.h"

#include <cstdint>
#include <optional>

namespace kontiki {

inline constexpr std::uint64_t kSkippedTerms = std::uint64_t{1} << 20;  // the length of an era
inline constexpr std::int64_t kSkippedOffsets = std::int64_t{1} << 30;
inline constexpr std::int64_t kSkippedProducerIds = std::int64_t{1} << 40;
inline constexpr std::int64_t kSkippedOffsetMax = std::int64_t{1}
                                                  << 52;     // JavaScript counts exactly to twice this
inline constexpr std::uint32_t kPlaces = kSkippedTerms / 2;  // the terms with which an era can begin
inline constexpr std::int64_t kOffsetsPerPlace = 1 << 16;
// Leader epochs and schema ids have 31 bits. Starts use only so many eras, and leave the rest to `kontiki recover`.
inline constexpr std::uint64_t kErasOfStartsMax = 512;

constexpr std::uint64_t era_of(Term term) {
  return term.value / kSkippedTerms;
}

// A copy does not know that it was used before. So the time chooses the first term of its era, and all skips grow with this.
constexpr std::int32_t place_in_era(Term term) {
  return static_cast<std::int32_t>(term.value % kSkippedTerms);
}

// The first term after an old copy that ends in `term`. None if no era is left.
constexpr std::optional<Term> term_after_copy(Term term, std::int64_t wall_ms) {
  if (era_of(term) >= kErasOfStartsMax) return std::nullopt;
  return Term((era_of(term) + 1) * kSkippedTerms + static_cast<std::uint64_t>(wall_ms / 1000) % kPlaces);
}

constexpr std::int64_t offsets_skipped_in(Term term) {
  return kSkippedOffsets + place_in_era(term) * kOffsetsPerPlace;
}

// The next two begin no era, and only choose the length of their skips. The same backup may be restored twice, too, and
// the same folder recovered twice.
constexpr Term term_of_restore(std::int64_t wall_ms) {
  return term_after_copy(Term(), wall_ms).value_or(Term());
}

// The source may have gone back in time before it was lost. So a forced promotion skips more than any other way back.
inline constexpr Term kTermOfPromotion(kSkippedTerms / 16 * 9);

}  // namespace kontiki
