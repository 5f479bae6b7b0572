// CallContents: hashes of the fields of a call's children. A replayed handler may list its children in another order, or
// with new timestamps, and these hashes tell which saved child each of them is. Pure.
// Design: docs/design/steps.md. Encoding: docs/format/child-jobs.md.
#pragma once

#include "base/result.h"
#include "base/slice.h"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

namespace kontiki {

inline constexpr std::size_t kCallContentsBytesMax = 256u << 10;

struct CallContents {
  static constexpr std::uint64_t kHashMask = (std::uint64_t{1} << 48) - 1;

  // The kind says what it means if a field has only new values in a replay. Never renumber.
  enum class Kind : std::uint8_t {
    // The values are small numbers or short words. If they differ among the children, the list has other members.
    kPlain = 0,
    // The values may be random, or they may name other members. The other fields must tell the children apart.
    kMayBeRandom = 1,
    // The values are the present time, or headers. They say nothing about the members.
    kIncidental = 2,
  };
  struct Field {
    // This is a hash of the field's path.
    std::uint64_t path = 0;
    Kind kind = Kind::kPlain;
    // There is one hash for each child, or a single one for all. 0: the child lacks the field.
    std::vector<std::uint64_t> hashes = {};
    friend bool operator==(const Field&, const Field&) = default;
  };

  std::size_t children = 0;
  // Invariant: their paths rise.
  std::vector<Field> fields = {};
  friend bool operator==(const CallContents&, const CallContents&) = default;
};

Slice encode_call_contents(const CallContents& contents);
std::optional<CallContents> decode_call_contents(Bytes bytes);

enum class CallMismatch : std::uint8_t { kOtherCount, kOtherChildren, kAmbiguous };

// Returns the index in `asked` of each saved child. Equal children keep their order.
Result<std::vector<std::int32_t>, CallMismatch> match_children(const CallContents& saved,
                                                               const CallContents& asked);

}  // namespace kontiki
