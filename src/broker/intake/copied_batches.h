// CopiedBatches: turns one partition's part of a Fetch answer of another cluster into the entries of a copy, a step at a
// time. It changes no other state. Owned by the request that brings the part. See docs/design/backup.md.
#pragma once

#include "broker/intake/refusal.h"
#include "kafka/messages/copy_records.h"
#include "model/record_batch.h"
#include "multiraft/replica.h"
#include "partition/copy_state.h"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace kontiki::broker::intake {

class CopiedBatches {
 public:
  // A gap takes an entry for each 2^31 offsets.
  static constexpr Offset kOffsetMax{std::int64_t{1} << 52};

  // The copy, with nothing pending.
  struct Place {
    Offset end{0};
    partition::FollowSource announced = {};
    std::int32_t leader_epoch = 0;
    std::int64_t now_ms = 0;
    // This is the name of a queue whose members and followers are announced. It is empty for any other topic.
    std::string queue = {};
    bool has_batches = false;
    // The cluster's level allows steps.
    bool takes_steps = false;
  };
  CopiedBatches(kafka::CopyRecordsRequest::Partition fetched, const Place& place);

  // The next entries, stamped; about 1 MiB at most. Empty when all are given.
  std::vector<multiraft::Proposal> next();
  Offset end() const { return place_.end; }  // behind the entries so far
  // The source's start has passed so many offsets that the copy lacks.
  std::int64_t lost_offsets() const { return lost_offsets_; }
  // Of the batch at which the entries end.
  const std::optional<Refusal>& refusal() const { return refusal_; }

 private:
  // The next whole and sound batch, with `is_wanted_` set. None at the end, and after a refusal.
  std::optional<RecordBatchView> read_batch();
  bool is_aborted(const RecordBatchView& batch);
  void announce(const partition::FollowSource& follow);
  void fill_once();
  void add(const RecordBatchView& batch);
  void announce_jobs(const RecordBatchView& stored, bool is_moved);
  std::int64_t date_of(const RecordBatchView& batch, bool is_moved);
  void refuse(kafka::ErrorCode error, std::string_view why);

  kafka::CopyRecordsRequest::Partition fetched_;  // its aborted transactions by falling offset
  Place place_;
  std::size_t read_bytes_ = 0;
  std::size_t unpacked_bytes_ = 0;
  std::set<std::int64_t> aborting_;       // producers whose aborted transaction is open here
  std::optional<RecordBatchView> batch_;  // read, and not yet among the entries
  bool is_wanted_ = false;                // its records belong into the copy
  Offset empty_to_{0};                    // the offsets from the end up to here have no records
  std::vector<multiraft::Proposal> entries_;
  std::int64_t lost_offsets_ = 0;
  std::optional<Refusal> refusal_;
};

}  // namespace kontiki::broker::intake
