// FetchPass: one way of a fetch through the shards of its partitions. It visits them one after the other, since
// the records of one partition leave less room for the next. It belongs to one shard at a time, and ends at its FetchRun.
#pragma once

#include "broker/replicas/partition_reader.h"
#include "kafka/messages/fetch.h"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

namespace kontiki::broker {

// One partition of a fetch that exists, and what was found there.
struct FetchRead {
  std::size_t place = 0;  // in FetchRun::places_
  LogId log_id;
  std::size_t shard = 0;
  kafka::FetchRequest::Partition want;
  FetchAnswer answer = {};
  std::uint64_t changes = 0;  // PartitionHost::changes() before the read
  bool is_at_end = false;     // the answer has no records, and holds until the partition changes
  bool is_watched = false;    // the partition's purgatory has the fetch, and its shard has not woken it since
};

struct FetchPass {
  enum class Kind : std::uint8_t {
    kRead,
    kLoad,     // go to the first partition that misses something, and wait until that is in memory
    kWatch,    // wait in the purgatories, unless a partition has changed since the read
    kUnwatch,  // leave them
  };
  using Step = void (*)(ShardContext&, std::unique_ptr<FetchPass>);
  Kind kind = Kind::kRead;
  std::size_t home = 0;    // shard of the run
  std::uint64_t run = 0;   // its number there
  Step at_home = nullptr;  // gives the pass back to the run
  std::int8_t isolation_level = 0;
  std::vector<NodeId> near;  // kRead: the brokers in the consumer's rack
  std::size_t bytes_left = 0;
  bool nothing_yet = true;  // no partition has given anything
  bool changes = false;     // kWatch: a partition has changed since it was read
  bool lost_grant = false;  // a large batch of another fetch has taken the memory
  // The first batch exceeded the grant by so much. The budget of the shard that read it pays until the answer.
  std::size_t overdrawn_bytes = 0;
  std::size_t overdrawn_shard = 0;
  std::vector<FetchRead> reads;
  std::size_t next = 0;
  std::size_t work = 0;  // since others had their turn, in bytes read
};

// Takes the pass through its shards, from this one on, and back to its run.
void advance(ShardContext& shard, std::unique_ptr<FetchPass> pass);

FetchAnswer refusal(std::int32_t partition, kafka::ErrorCode error);
// A diverging epoch counts as an error.
bool has_error(const FetchAnswer& answer);

}  // namespace kontiki::broker
