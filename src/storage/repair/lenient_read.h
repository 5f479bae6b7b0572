// Reads a piece of a file that the device may have lost in part. For the readers of damaged stores; blocking.
#pragma once

#include "base/slice.h"
#include "env/disk.h"
#include "storage/store_types.h"

#include <cstdint>
#include <string>

namespace kontiki::storage {

struct LenientBytes {
  Slice bytes;                       // fewer than asked for at the end of the file
  std::uint64_t unreadable_end = 0;  // the byte of the file behind the last page that is lost; 0: none is
};
// A page that the device refuses twice reads as zeros. Other failures are errors.
Result<LenientBytes, Error> read_leniently(env::File& file, const Piece& piece);

}  // namespace kontiki::storage
