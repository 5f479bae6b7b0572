// Ranges of offsets in messages for people. Pure.
#pragma once

#include "model/ids.h"

#include <string>

namespace kontiki {

// "4" or "4 to 7", for the offsets from `from` to before `to`.
inline std::string offset_numbers(Offset from, Offset to) {
  return std::to_string(from.value) + (to - from == 1 ? "" : " to " + std::to_string(to.value - 1));
}

// "offset 4" or "offsets 4 to 7".
inline std::string named_offsets(Offset from, Offset to) {
  return (to - from == 1 ? "offset " : "offsets ") + offset_numbers(from, to);
}

}  // namespace kontiki
