#include "broker/queue/remote_record.h"

#include "broker/replicas/log_walk.h"
#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"

#include <algorithm>
#include <utility>

namespace kontiki::broker {
namespace {

// Less than a call between brokers may take, so that the records that were read by then still arrive.
constexpr std::int64_t kRecordPatienceUs = 1'000'000;

// The reading may have ended early, so the offsets behind its last record are left out.
std::vector<Slice> batches_at(const std::vector<Offset>& offsets, const std::vector<ReadRecord>& records) {
  std::vector<Slice> batches(records.empty() ? offsets.size() : 0);
  for (const ReadRecord& record : records) {
    batches.resize(
        static_cast<std::size_t>(std::ranges::lower_bound(offsets, record.offset) - offsets.begin()));
    batches.push_back(record.batch);
  }
  return batches;
}

void read_records_at(ShardContext& at, LogId partition, std::vector<Offset> offsets, RecordDone done) {
  with_confirmed_lead(
      at, partition,
      [&at, partition, offsets = std::move(offsets), done = std::move(done)](PartitionHost* host) mutable {
        if (host == nullptr) return done(kafka::ErrorCode::kNotLeaderOrFollower, {});
        const Offset end = std::min(offsets.back(), host->partition().high_watermark() - 1) + 1;
        const RecordsToRead wanted{offsets.front(), end, offsets.size(),
                                   at.clock().monotonic_us() + kRecordPatienceUs, offsets};
        read_records(at, partition, wanted,
                     [offsets, done = std::move(done)](kafka::ErrorCode error,
                                                       const std::vector<ReadRecord>& records) mutable {
                       if (error != kafka::ErrorCode::kNone && records.empty()) return done(error, {});
                       done(kafka::ErrorCode::kNone, batches_at(offsets, records));
                     });
      });
}

}  // namespace

bool ReadRecordsCall::is_valid() const {
  return !offsets.empty() && offsets.size() <= kRemoteRecordsMax && std::ranges::is_sorted(offsets);
}

bool ReadRecordsCall::Answer::is_valid() const {
  return !batches.empty() && std::ranges::all_of(batches, [](const Slice& batch) {
    return batch.empty() || RecordBatchView::validate(batch.bytes()).has_value();
  });
}

void serve(ShardContext& at, ReadRecordsCall call, CallDone<ReadRecordsCall> done) {
  read_records_at(at, call.partition, std::move(call.offsets),
                  [done = std::move(done)](kafka::ErrorCode error, std::vector<Slice> batches) mutable {
                    if (batches.empty()) batches.emplace_back();
                    done(ReadRecordsCall::Answer{error, std::move(batches)});
                  });
}

void read_records_anywhere(ShardContext& home, LogId partition, std::vector<Offset> offsets,
                           RecordDone done) {
  ask_leader(home, ReadRecordsCall{partition, std::move(offsets)},
             [done = std::move(done)](CallResult<ReadRecordsCall> answer) mutable {
               if (!answer) return done(kafka::ErrorCode::kRequestTimedOut, {});
               done(answer->error, std::move(answer->batches));
             });
}

}  // namespace kontiki::broker
