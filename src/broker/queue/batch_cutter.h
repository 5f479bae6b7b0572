// BatchCutter: cuts a batch down to the records that a worker has acquired. To a client the result looks like a compacted
// batch. The newest batches stay unpacked for some seconds, since the next worker gets their next records.
// Owned by a shard, used only there.
#pragma once

#include "base/slice.h"
#include "model/ids.h"
#include "model/record_batch.h"
#include "share/window.h"

#include <cstddef>
#include <cstdint>
#include <list>
#include <span>
#include <vector>

namespace kontiki::broker {

class ShardContext;

class BatchCutter {
 public:
  explicit BatchCutter(ShardContext& shard) : shard_(shard) {}

  // The result is never larger than `batch`. It is `batch` if that cannot be unpacked, or has none of the records.
  Slice cut(LogId partition, const Slice& batch, std::span<const share::Part> acquired);
  // Returns the batch's first job from `from` on whose own tries are too few to wait in a worker, or share::kOffsetMax.
  Offset first_with_few_tries(LogId partition, const RecordBatchView& batch, Offset from);

 private:
  struct Unpacked {
    struct Record {
      std::int32_t offset_delta = 0;
      std::uint32_t begin = 0;
      std::uint32_t size = 0;
    };
    LogId partition;
    Offset base_offset;
    std::uint32_t crc = 0;
    Slice bytes = {};                               // empty unless the batch is compressed
    std::vector<Record> records = {};               // by offset; empty if the batch cannot be unpacked
    std::vector<std::int32_t> with_few_tries = {};  // These offset deltas rise.

    std::size_t memory() const {
      return sizeof(Unpacked) + bytes.size() + records.size() * sizeof(Record) +
             with_few_tries.size() * sizeof(std::int32_t);
    }
  };
  const Unpacked& unpacked(LogId partition, const RecordBatchView& batch);
  void unpack(const RecordBatchView& batch, Unpacked& into) const;

  ShardContext& shard_;
  // The one that was used last comes first. Bounded by kKeptMax, and by twice the limit of one unpacked batch.
  std::list<Unpacked> kept_;
  std::size_t kept_bytes_ = 0;
};

}  // namespace kontiki::broker
