// A backup counts removed, compressed and committed records by the headers of fetched batches. Pure.
#pragma once

#include "base/slice.h"
#include "model/record_batch.h"

#include <cstdint>
#include <map>

namespace kontiki::backup {

// Whether compaction or the cleaning of a queue has removed a record from `from` to before `to`. Transaction markers and
// aborted records also leave gaps among the offsets that a consumer sees, but they do not count.
bool has_removed_records(Bytes batches, std::int64_t from, std::int64_t to);

// Finds the compression that most records of a topic have.
class CodecCount {
 public:
  void add(Bytes batches);
  Codec usual() const;

 private:
  std::map<Codec, std::int64_t> records_{{Codec::kNone, 0}};
};

// Counts the records of one partition that are in no transaction, or in a committed one. It holds a number for each open one.
class CommittedCount {
 public:
  // Takes the batches of a read_uncommitted fetch that begin before `to`, in the order of the log.
  void add(Bytes batches, std::int64_t to);
  std::int64_t records() const { return records_; }

 private:
  std::int64_t records_ = 0;
  std::map<std::int64_t, std::int64_t> open_;  // records, by producer
};

}  // namespace kontiki::backup
