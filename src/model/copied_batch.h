// The changes that a batch of another cluster gets on its way into a copy. Pure functions.
#pragma once

#include "model/record_batch.h"

#include <cstdint>
#include <optional>
#include <span>

namespace kontiki {

// A copy of the bytes with another producer's stamp, outside of any transaction. The records stay as they are.
Slice outside_transaction(const RecordBatchView& batch, ProducerStamp producer);
// An uncompressed batch that begins at `from`, within `batch`, and has its records from there on at their offsets.
// `records` are those of `batch`, unpacked. None if they do not parse.
std::optional<Slice> batch_from_offset(const RecordBatchView& batch, Bytes records, Offset from);
struct PlacedRecord {
  std::int64_t offset = 0;
  std::int64_t timestamp_ms = -1;
  std::optional<Bytes> key = {};
  std::optional<Bytes> value = {};
};
// An uncompressed batch without a producer or a leader epoch. Requires: a record, and offsets that rise by less than 2^31 in all.
Slice batch_at_offsets(std::span<const PlacedRecord> records, bool is_log_append_time);
// A copy of the bytes with another newest timestamp in the header. The records keep theirs.
Slice with_max_timestamp(const RecordBatchView& batch, std::int64_t timestamp_ms);
// Whether it is the marker of an abort, as Kafka or Kontiki writes it.
bool is_abort_marker(const RecordBatchView& batch);

}  // namespace kontiki
