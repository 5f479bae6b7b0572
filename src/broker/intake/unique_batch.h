// What a queue with queue.unique.ms stores of a producer's batch. Pure. See docs/design/unique-jobs.md.
#pragma once

#include "base/result.h"
#include "kafka/error.h"
#include "kafka/messages/produce.h"
#include "partition/partition.h"

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace kontiki::broker {

using ProducedRecords = std::vector<kafka::ProduceResponse::Record>;

struct UniqueRule {
  std::int64_t now_ms = 0;
  std::int64_t window_ms = 0;
  std::size_t unpacked_bytes_max = 0;
};

struct UniqueBatch {
  partition::UniqueJobs jobs = {};  // to be proposed, unless it has no ids and the batch has no repeats
  Slice batch = {};                 // without the repeats; empty unless jobs.has_batch
  ProducedRecords records = {};     // empty unless there are repeats
};
struct UniqueRefusal {
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
  std::string message = {};
  std::vector<std::int32_t> bad_records = {};
};
// `batch` is admitted, and would stand at the end of the partition's log.
Result<UniqueBatch, UniqueRefusal> without_repeats(const partition::Partition& partition, const Slice& batch,
                                                   const UniqueRule& rule);

// The same `records` for a batch that its producer has sent again. `stored` is the verdict kDuplicate.
ProducedRecords records_of_retry(const partition::Partition& partition, const Slice& batch,
                                 const partition::Admission& stored, const UniqueRule& rule);

// A command without a batch. It forgets some of the expired ids.
partition::UniqueJobs forgetting(const partition::Partition& partition, const UniqueRule& rule);

// For Kafka's clients, which add a record's place to it: -1, "unknown", unless that gives each record's offset.
std::int64_t base_offset_of(const ProducedRecords& records);

}  // namespace kontiki::broker
