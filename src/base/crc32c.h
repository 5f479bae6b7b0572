// CRC-32C (Castagnoli), as Kafka record batches and all of our own formats use it. Backed by ISA-L.
#pragma once

#include "base/slice.h"

#include <cstdint>
#include <optional>

namespace kontiki {

// The CRC-32C of `bytes`. To continue over several pieces, pass the CRC of the pieces before as `previous`:
// crc32c(b, crc32c(a)) == crc32c(a followed by b).
std::uint32_t crc32c(Bytes bytes, std::uint32_t previous = 0);

// crc32c(a followed by b), from crc32c(a), crc32c(b) and the size of b.
std::uint32_t crc32c_join(std::uint32_t first, std::uint32_t second, std::size_t second_bytes);

// The same as crc32c(bytes, previous). It does not read the bytes if `known` has their own CRC.
inline std::uint32_t crc32c(Bytes bytes, std::uint32_t previous, std::optional<std::uint32_t> known) {
  return known ? crc32c_join(previous, *known, bytes.size()) : crc32c(bytes, previous);
}

}  // namespace kontiki
