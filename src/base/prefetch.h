// Asks the processor to load bytes into its cache while it works on others. Pure.
#pragma once

#include "base/slice.h"

#include <algorithm>
#include <cstddef>

namespace kontiki {

// Only the first bytes are asked for, because the processor follows a longer read by itself.
inline void prefetch(Bytes bytes) {
  constexpr std::size_t kLineBytes = 64;
  constexpr std::size_t kBytesMax = 2048;
  for (std::size_t at = 0; at < std::min(bytes.size(), kBytesMax); at += kLineBytes)
    __builtin_prefetch(&bytes[at]);
}

}  // namespace kontiki
