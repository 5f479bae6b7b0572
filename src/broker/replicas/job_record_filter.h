// JobRecordFilter: the entries of a partition that its held segments keep. These are the records that the state needs, the
// records that have not expired, and the live pages and steps of unfinished jobs. A compacted topic needs neither its empty
// batches nor the markers of its transactions. See docs/design/storage.md.
//
// It reads the partition at each call, and is used on its shard while the replica exists.
#pragma once

#include "model/record_batch.h"
#include "multiraft/forgetful_filter.h"
#include "partition/needed_offsets.h"
#include "partition/partition.h"

#include <cstddef>
#include <functional>
#include <optional>
#include <utility>

namespace kontiki::broker {

class JobRecordFilter final : public multiraft::ForgetfulFilter {
 public:
  using Rules = std::function<partition::NeededOffsets::Rules()>;
  JobRecordFilter(const partition::Partition& partition, Rules rules, std::size_t unpacked_bytes_max,
                  bool is_compacted = false, bool keeps_start = false)
      : partition_(partition),
        rules_(std::move(rules)),
        unpacked_bytes_max_(unpacked_bytes_max),
        is_compacted_(is_compacted),
        keeps_start_(keeps_start) {}

  Needed needed_in(const storage::EntrySpan& span) const override;
  Left sift(const Entry& entry, bool has_expired) const override;
  bool keeps_start() const override { return keeps_start_; }
  // The table keeps its group when its last job has ended, and that job's values have yet to go then.
  bool keeps_values() const override { return !partition_.steps().group().empty(); }
  bool has_values(const Entry& command) const override;
  Offset forgotten_below() const override;
  std::optional<Offset> forgotten_in(const Slice& snapshot) const override;

 private:
  Left needed_records(const Entry& entry, const RecordBatchView& batch,
                      const partition::NeededOffsets::Rules& rules) const;

  const partition::Partition& partition_;
  const Rules rules_;
  const std::size_t unpacked_bytes_max_;
  const bool is_compacted_;
  const bool keeps_start_;
};

}  // namespace kontiki::broker
