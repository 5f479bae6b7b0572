// HeldJobs: judges what a replica keeps below the start of its raft log, for topics with retention.unfinished. It
// replays the whole committed log, so it knows the newest committed state. Part of Watch.
#pragma once

#include "partition/partition.h"
#include "sim/check/whole_logs.h"

#include <cstdint>
#include <map>
#include <span>
#include <string>

namespace kontiki::sim {

class HeldJobs {
 public:
  // `held`: all entries that the replica has up to `start`. They must be those of the log, perhaps with fewer records.
  // No unfinished record and no live page may be missing. Empty, or what is wrong.
  std::string judge(const PartitionKey& key, const FoundLog& log, Index start, std::span<const Entry> held);
  // What the unfinished records and the live pages take in segments, if nothing else stays beside them.
  std::uint64_t unfinished_bytes(const PartitionKey& key, const FoundLog& log);
  const partition::Partition& state(const PartitionKey& key, const FoundLog& log) {
    return replayed(key, log).state;
  }

  std::uint64_t records_found() const { return records_found_; }

 private:
  struct Replayed {
    partition::Partition state;
    // A group that begins beside others may miss the older records.
    std::map<std::string, Offset, std::less<>> owed_from;

    bool is_owed(Offset offset) const;
    bool is_any_owed(const EntryHeader& header) const;
  };
  Replayed& replayed(const PartitionKey& key, const FoundLog& log);

  std::map<PartitionKey, Replayed> partitions_;
  std::uint64_t records_found_ = 0;
};

}  // namespace kontiki::sim
