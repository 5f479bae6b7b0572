// Asks the processor to load bytes into its cache while it works on others. Pure.
#pragma once

#include "base/slice.h"

#include <algorithm>
#include <cstddef>

namespace kontiki {

inline constexpr std::size_t kCacheLineBytes = 64;

// Only the first bytes are asked for, because the processor follows a longer read by itself.
inline void prefetch(Bytes bytes) {
  constexpr std::size_t kBytesMax = 2048;
  for (std::size_t at = 0; at < std::min(bytes.size(), kBytesMax); at += kCacheLineBytes) {
    __builtin_prefetch(&bytes[at]);
    asm volatile("");  // GCC removes a function that only prefetches
  }
}

template <class T>
Bytes bytes_of_object(const T& object) {
  return {static_cast<const std::byte*>(static_cast<const void*>(&object)), sizeof object};
}

// With a thousand clients, the objects of a request leave the cache before its next step. Without this the code waits
// for one of their cache lines after the other.
template <class T>
void prefetch_object(const T& object) {
  prefetch(bytes_of_object(object));
}

}  // namespace kontiki
