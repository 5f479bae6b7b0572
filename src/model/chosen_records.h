// Reads a few records of a large batch, and passes the others by their lengths. Pure.
#pragma once

#include "model/record_batch.h"

#include <cstdint>
#include <functional>

namespace kontiki {

// Whether the batch is uncompressed and has lost no record to compaction. Then a record's place is its offset delta.
bool has_plain_places(const RecordBatchView& batch);
// Calls `visit` for the record at the place `first`, and then at each later place that `visit` returns. False if the
// records do not parse.
bool for_chosen(const RecordBatchView& batch, std::int64_t first,
                const std::function<std::int64_t(const RecordBatchView::Record&)>& visit);

}  // namespace kontiki
