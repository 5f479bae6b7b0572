// The known damage of one segment, and the sound entries that stand in for it until the segment is replaced. Plain data,
// in memory only: it is found again after a start. See docs/design/repair.md.
#pragma once

#include "model/entry.h"
#include "model/ids.h"

#include <cstdint>
#include <map>
#include <optional>
#include <string>

namespace kontiki::storage {

// Consecutive entries that this replica cannot read.
struct LostEntries {
  Index first;
  Index last;
  Offset from{0};  // they take the offsets [from, to)
  Offset to{0};
  bool is_certain = true;  // false: the device refuses the bytes, and may give them again

  bool has_offsets() const { return to > from; }
  friend bool operator==(const LostEntries&, const LostEntries&) = default;
};

// One damaged entry, or all from a destroyed header up to the next entry that the index names.
struct Gap {
  LostEntries entries;
  std::uint64_t position = 0;  // its bytes are [position, end)
  std::uint64_t end = 0;
  std::optional<std::uint32_t> crc = std::nullopt;  // stored with the entry, if it is one and has its header
};

// The sound content of entries [first, last] of a gap. Only a held segment may lack entries.
struct Patch {
  Index first;
  Index last;
  std::optional<Entry> entry;  // the last; none of the others is needed

  std::uint64_t bytes() const { return sizeof(Patch) + (entry ? entry->payload.size() : 0); }
};

// The least work that makes a segment sound, apart from its gaps.
enum class Remedy : std::uint8_t { kNone, kNewIndex, kCopy };

struct SegmentDamage {
  std::string why;  // the first error
  Remedy remedy = Remedy::kNone;
  std::map<Index, Gap> gaps{};       // by their last entries; they do not overlap
  std::map<Index, Patch> patches{};  // likewise; the SegmentRepair bounds them
  std::uint64_t patch_bytes = 0;
  bool lacks_room = false;    // for the copy
  std::int64_t retry_us = 0;  // monotonic: a repair that has failed rests until then

  const Gap* gap_at(Index index) const {
    const auto gap = gaps.lower_bound(index);
    return gap != gaps.end() && gap->second.entries.first <= index ? &gap->second : nullptr;
  }
  const Patch* patch_at(Index index) const {
    const auto patch = patches.lower_bound(index);
    return patch != patches.end() && patch->second.first <= index ? &patch->second : nullptr;
  }
  void add_patch(const Patch& patch) {
    drop_patches(patch.first, patch.last + 1);
    patches.emplace(patch.last, patch);
    patch_bytes += patch.bytes();
  }
  // Those that end in [from, to).
  void drop_patches(Index from, Index to) {
    for (auto at = patches.lower_bound(from); at != patches.end() && at->first < to; at = patches.erase(at))
      patch_bytes -= at->second.bytes();
  }
};

// A reason to look at entries [from, to] of a segment.
struct Suspicion {
  static constexpr std::uint64_t kAll = ~std::uint64_t{0};

  LogId log_id;
  Index from;
  Index to;
  std::string why = {};
  Remedy remedy = Remedy::kNone;   // that is needed even if the entries are sound
  std::uint64_t bytes_beyond = 0;  // that are read behind `to`, too
};

}  // namespace kontiki::storage
