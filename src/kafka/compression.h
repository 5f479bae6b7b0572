// The records of a compressed batch, for those few places that must look into one or write one anew. Pure.
// The input of decompress() is a client's and may lie: the output never grows beyond the bound.
#pragma once

#include "base/result.h"
#include "base/slice.h"
#include "model/record_batch.h"

#include <cstddef>
#include <cstdint>
#include <optional>

namespace kontiki::kafka {

enum class UnpackError : std::uint8_t {
  kDamaged,   // not what the codec makes
  kTooLarge,  // would be more than `bytes_max`
};
// Snappy is read both in the framing that Java clients write and as one raw block.
Result<Slice, UnpackError> decompress(Codec codec, Bytes bytes, std::size_t bytes_max);
// Calls `visit` for the records of a batch, compressed or not, until it returns false. The value is their size
// without compression.
Result<std::size_t, UnpackError> unpack_each(
    const RecordBatchView& batch, std::size_t bytes_max,
    const std::function<bool(const RecordBatchView::Record&)>& visit);
// As every client reads it. None if the codec fails.
std::optional<Slice> compress(Codec codec, Bytes bytes);
// An uncompressed batch with its records compressed; the batch itself for Codec::kNone, or if the codec fails.
Slice compressed(Slice batch, Codec codec);

}  // namespace kontiki::kafka
