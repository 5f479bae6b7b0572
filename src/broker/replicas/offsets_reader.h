// OffsetsReader: the reading side of one partition of __consumer_offsets: Fetch, ListOffsets and OffsetForLeaderEpoch.
// Only the leader answers. The first request opens the coordinator's group::OffsetTopic, and some minutes without
// a request close it. Owned by the CoordinatorHost, used on its shard.
#pragma once

#include "broker/replicas/partition_reader.h"
#include "broker/replicas/replica_host.h"
#include "broker/shard/deadlines.h"
#include "group/offset_topic.h"

#include <cstdint>
#include <optional>
#include <span>

namespace kontiki::broker {

class OffsetsReader {
 public:
  OffsetsReader(const ReplicaHost& host, group::Groups& groups, const group::TopicDirectory& topics)
      : host_(host), topic_(groups, topics) {}
  ~OffsetsReader();
  OffsetsReader(const OffsetsReader&) = delete;
  OffsetsReader& operator=(const OffsetsReader&) = delete;

  // These answer as those of a PartitionReader do.
  FetchAnswer fetch(const kafka::FetchRequest::Partition& want, std::int8_t isolation_level,
                    const PartitionReader::FetchLimits& limits);
  kafka::ListOffsetsResponse::Partition list_offsets(const kafka::ListOffsetsRequest::Partition& want,
                                                     std::int16_t version);
  void end_of_epoch(const kafka::OffsetForLeaderEpochRequest::Partition& want,
                    PartitionReader::EndOfEpochDone done);
  std::uint64_t changes() const { return changes_; }
  Purgatory& purgatory() { return purgatory_; }

  // Applies the entry to the groups. After the last entry of a turn, the host calls applied().
  void apply(const Entry& entry) { topic_.apply(entry, wall_ms()); }
  void applied();
  void restored() { topic_.restored(); }
  void step_down();
  void upkeep();

 private:
  ShardContext& shard() const { return host_.shard(); }
  std::int64_t wall_ms() const;
  bool has_records() const;
  // Opens the topic if need be. Null while the leader cannot answer yet.
  const group::OffsetLog* open_log();
  void load();
  void close();
  void wake();
  bool is_surely_astray(Offset offset);
  void warn_of_lost_tombstones(Offset from);

  const ReplicaHost& host_;
  group::OffsetTopic topic_;

  Purgatory purgatory_;
  std::uint64_t changes_ = 0;
  Offset woken_at_ = kNoOffset;  // the log's end at the last wake()
  std::int64_t used_us_ = 0;     // monotonic
  Deadlines::Id next_load_ = Deadlines::Id::kNone;
  bool is_confirming_ = false;
  std::optional<Offset> astray_;  // it lay beyond the end, and the lead was confirmed since
  bool has_warned_ = false;       // since the topic was opened
};

}  // namespace kontiki::broker
