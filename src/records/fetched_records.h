// Unpacks the record batches of a Fetch or ShareFetch answer. Pure.
#pragma once

#include "base/result.h"
#include "base/slice.h"
#include "records/record_view.h"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <vector>

namespace kontiki::records {

// Records, and the memory that they point into.
struct FetchedRecords {
  std::vector<RecordView> records;
  std::vector<Slice> memory;
  std::int64_t next_offset = -1;  // after the last batch that was read, or the last record that fitted
  std::size_t bytes = 0;          // about, of the unpacked batches and the views
};

struct AbortedTransaction {
  std::int64_t producer_id = 0;
  std::int64_t first_offset = 0;
};

struct Selection {
  std::function<bool(std::int64_t offset)> wanted;
  std::size_t count_max = SIZE_MAX;
  std::size_t bytes_max = SIZE_MAX;  // unpacked; no further batch is begun above
  std::vector<AbortedTransaction> aborted = {};
  // Bounds each unpacked batch, and the records as JSON. The result ends before a record that may not fit.
  std::size_t memory_bytes = SIZE_MAX;
};

// The offsets of a batch, or of one record.
struct Unreadable {
  std::int64_t first_offset = 0;
  std::int64_t last_offset = 0;
  bool is_too_large = false;  // else it is damaged
};

// The most bytes that the record has as JSON. It reads the whole record.
std::size_t json_bytes_max(const RecordView& record);
// Whether the batches may be much larger when they are unpacked.
bool has_compressed(const Slice& batches);

// Leaves out control records. The records point to `topic`. Something that is too large fails only if
// no record stands before it.
Result<FetchedRecords, Unreadable> unpack(std::string_view topic, std::int32_t partition,
                                          const Slice& batches, const Selection& selection);

}  // namespace kontiki::records
