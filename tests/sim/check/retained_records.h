// RetainedRecords: follows each record of the topics whose retention and cleanup.policy change during a run. The start
// passes only records that two brokers have seen expire. Behind the start, only compaction takes records.
// Part of Watch. Each check returns nothing, or what is wrong.
#pragma once

#include "sim/check/batch_facts.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <span>
#include <string>

namespace kontiki::sim {

class RetainedRecords {
 public:
  struct Topic {
    bool may_be_compacted = false;
    // So many brokers must have seen a record expire.
    std::size_t witnesses = 2;
  };

  void follow(const Uuid& id, Topic topic) { topics_[id].rules = topic; }
  bool follows(const Uuid& id) const { return topics_.contains(id); }

  // By this broker's settings, the records up to this timestamp have expired. That counts for ever.
  void expires(const Uuid& id, std::size_t node, std::int64_t through_ms);
  void acknowledged(const PartitionKey& key, Offset base, Bytes batch);
  // A consumer has asked for this offset, and got these batches.
  void fetched(const PartitionKey& key, Offset asked, Bytes batches);
  // A consumer has asked for this offset, and was sent to the start.
  void reset(const PartitionKey& key, Offset asked, Offset start);
  // A leader shows this start.
  void starts_at(const PartitionKey& key, Offset start);

  // Judges the starts and resets since the last call. Tell it first what has expired.
  std::string check_starts();
  // Judges what consumers have got. It requires that all records are acknowledged.
  std::string check_fetched() const;
  // Judges all batches that one replica has from `start` on. It requires the same.
  std::string check_log(const PartitionKey& key, Offset start, std::span<const Slice> batches) const;

 private:
  struct Record {
    std::string key;
    std::uint64_t value_digest = 0;
    std::int64_t timestamp_ms = 0;
    bool deletes = false;
    friend bool operator==(const Record&, const Record&) = default;
  };
  using Records = std::map<Offset, Record>;
  struct Followed {
    Topic rules;
    std::map<std::size_t, std::int64_t> expired_through_ms;
  };
  struct Partition {
    Records acknowledged;
    Records fetched;
    // Consumers have passed these offsets without a record.
    std::set<Offset> passed;
    // This is the highest start that was shown.
    Offset start{0};
    // For each offset whose consumer was reset, this is the start to which it was sent.
    std::map<Offset, Offset> resets;
    // The records below this offset are judged.
    Offset judged_below{0};
    std::string contradiction;
  };

  static Offset add(Records& records, Offset base, Bytes batch);
  std::int64_t expired_through_ms(const Uuid& id) const;
  std::string why_it_stays(const PartitionKey& key, Offset offset) const;

  std::map<Uuid, Followed> topics_;
  std::map<PartitionKey, Partition> partitions_;
};

}  // namespace kontiki::sim
