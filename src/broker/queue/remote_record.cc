#include "broker/queue/remote_record.h"

#include "broker/cluster/peer_calls.h"
#include "broker/replicas/log_walk.h"
#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"

#include <algorithm>
#include <utility>

namespace kontiki::broker {
namespace {

// Less than a call between brokers may take, so that the records that were read by then still arrive.
constexpr std::int64_t kRecordPatienceUs = 1'000'000;

// For shard `at`: runs `done` on shard `home`.
RecordDone record_to(ShardContext& at, std::size_t home, RecordDone done) {
  return [&at, home, done = std::move(done)](kafka::ErrorCode error, std::vector<Slice> batches) mutable {
    at.post_to_shard(home, [error, batches = std::move(batches), done = std::move(done)](
                               ShardContext&) mutable { done(error, std::move(batches)); });
  };
}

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

void read_records_here(ShardContext& home, LogId partition, std::vector<Offset> offsets, RecordDone done) {
  home.post_to_shard(home.shard_of(partition), [from = home.number(), partition, offsets = std::move(offsets),
                                                done = std::move(done)](ShardContext& at) mutable {
    read_records_at(at, partition, std::move(offsets), record_to(at, from, std::move(done)));
  });
}

void read_records_anywhere(ShardContext& home, LogId partition, std::vector<Offset> offsets,
                           RecordDone done) {
  const NodeId leader = home.other_leader_of(partition).node;
  if (leader == kNoNode) return read_records_here(home, partition, std::move(offsets), std::move(done));
  if (home.cluster().level() < metadata::kLevelOfRecordLists) offsets.resize(1);
  home.to_shard(0, [from = home.number(), leader, partition, offsets = std::move(offsets),
                    done = std::move(done)](ShardContext& at) mutable {
    ask_records(at.broker(), leader, partition, offsets, record_to(at, from, std::move(done)));
  });
}

}  // namespace kontiki::broker
