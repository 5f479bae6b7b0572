// Takes records out of a stored batch, for compaction and for held segments. The batch keeps its offsets, its times and
// its producer's stamp. Pure functions.
#pragma once

#include "base/slice.h"
#include "model/record_batch.h"

#include <cstddef>
#include <optional>
#include <span>

namespace kontiki::broker {

// The records of `batch`, which views `payload`. None if they cannot be unpacked within the limit.
std::optional<Slice> unpacked_records(const Slice& payload, const RecordBatchView& batch,
                                      std::size_t bytes_max);
// The batch with only these whole records, packed as before. None if they cannot be packed.
std::optional<Slice> with_only(const RecordBatchView& batch, std::span<const Bytes> records);

}  // namespace kontiki::broker
