// Finds the repeats in a producer's batch for a queue, by tokens and ids. Pure. See docs/design/jobs.md.
#pragma once

#include "base/result.h"
#include "broker/intake/open_batch.h"
#include "broker/intake/refusal.h"
#include "broker/intake/state_room.h"
#include "kafka/messages/produce.h"
#include "metadata/cluster.h"
#include "metadata/settings/topic_configs.h"
#include "multiraft/replica.h"
#include "partition/partition.h"

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

namespace kontiki::broker::intake {

using ProducedRecords = std::vector<kafka::ProduceResponse::Record>;

struct UniqueRule {
  std::int64_t now_ms = 0;
  std::int64_t window_ms = 0;                       // of queue.unique.ms
  std::span<const storage::LostEntries> lost = {};  // the ids of their jobs are free
  Offset log_start{0};
  partition::IdRule of_ids = partition::IdRule::kForTime;
  StateRoom room = {};
  std::size_t routing = 1;  // see metadata::Topic

  bool takes_ids() const { return window_ms > 0 || partition::is_until(of_ids); }
};

partition::IdHash hash_of_id(Bytes id);  // or of a token
bool knows_token(const partition::Partition& partition, const partition::IdHash& token,
                 const UniqueRule& rule);
// None if the job has no unique id, or an empty one.
std::optional<partition::IdHash> unique_id_of(const RecordBatchView::Record& job);
// A FIFO queue of SQS is exempt: its ids only recognise a repeated send.
bool redrive_takes_ids(const metadata::QueueRules& rules, std::string_view queue, std::uint32_t level);
// Whether an unfinished job of `queue` has this id.
bool is_id_taken(const partition::Partition& partition, const partition::IdHash& id, const UniqueRule& rule,
                 std::string_view queue);

struct UniqueBatch {
  partition::UniqueJobs jobs = {};  // to be proposed, once it has the queue's group
  // Empty if all are stored. A known token gets its first answer, so its record is left out without being a repeat.
  ProducedRecords records = {};
  std::uint32_t known_tokens = 0;
  // These are the new children. A known one counts as a known token.
  partition::AnnounceChildren children = {};

  // Whether `jobs` must be proposed.
  bool has_ids() const { return !jobs.ids.empty() || !jobs.more.tokens.empty() || !records.empty(); }
};
// `batch` is admitted, and would stand at the end of the partition's log. `has_children`: check_children() has passed it.
Result<UniqueBatch, Refusal> find_repeats(const partition::Partition& partition, const OpenBatch& batch,
                                          const UniqueRule& rule, bool has_children = false);
// The same for a moved batch, which cannot be refused. Only jobs that a redrive brings to the workers of `queue` count.
// Requires redrive_takes_ids().
UniqueBatch find_redriven_repeats(const partition::Partition& partition, const OpenBatch& batch,
                                  const UniqueRule& rule, std::string_view queue);

// The same `records` for a batch that its producer has sent again. `stored` is the verdict kDuplicate.
ProducedRecords records_of_retry(const partition::Partition& partition, const OpenBatch& batch,
                                 const partition::Admission& stored, const UniqueRule& rule);

// A command without a batch. It forgets some of the expired ids and tokens.
partition::UniqueJobs forgetting(const partition::Partition& partition, const UniqueRule& rule);
bool needs_more_forgetting(const partition::Partition& partition,
                           const UniqueRule& rule);  // than one command

// For Kafka's clients, which add a record's place to it: -1, "unknown", unless that gives each record's offset.
std::int64_t base_offset_of(const ProducedRecords& records);

}  // namespace kontiki::broker::intake
