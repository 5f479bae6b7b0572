// WholeLogs: the committed logs of the topics that share groups read, with the entries that retention has taken
// since, and the moments at which it took them. The checkers of queues judge these. Part of Watch.
#pragma once

#include "partition/partition.h"
#include "sim/check/offset_ledger.h"
#include "sim/check/replay.h"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace kontiki::sim {

// How records of one partition went without a word of a member.
class Losses {
 public:
  struct Cut {
    Index committed;  // the last entry that any replica had applied at that time
    Index applied;    // the last entry that the cutting replica had applied
    Offset start;
    // By DeleteRecords, or by held segments before a group began; otherwise by retention.
    bool is_deletion = false;
  };
  void add(const Cut& cut);  // in the order of time
  const std::vector<Cut>& cuts() const { return cuts_; }

  // Some replica had lost the records below this offset before the entry was committed.
  Offset gone_below(Index entry) const;
  Offset gone_below() const { return gone_.empty() ? Offset(0) : gone_.back(); }
  // Whether the record was deleted before the entry, or a replica dropped it before it knew of the entry.
  bool was_lost_before(Offset offset, Index entry) const;
  // Whether the entry was committed at this time or later. True if the time is unknown.
  bool is_committed_after(Index entry, std::int64_t wall_ms) const;

  std::vector<std::int64_t> committed_ms;  // of each entry from the first; empty if clocks are wrong
  // With retention.unfinished: the groups that read the topic, and what was gone when each began to.
  std::map<std::string, Offset> held_from;

 private:
  std::vector<Cut> cuts_;
  std::vector<Offset> gone_;  // for each cut, the highest start so far
};

class WholeLogs {
 public:
  struct Topic {
    std::string name;
    std::vector<std::string> groups;  // that will read it
    bool keeps_unfinished = false;
    std::size_t segment_bytes = 0;       // see Observer::sample_queue(); 0: as the topic's setting says
    std::set<std::string> readers = {};  // that have had a record of it
  };
  struct Partition {
    FoundLog log;
    Losses losses;
    std::map<std::size_t, Offset> starts;  // the highest that was seen, by node
    Offset held_below{0};                  // some replica may have gaps below
    std::vector<std::int64_t> applied_us;  // for each entry, when a replica first applied it
    // It has applied the log up to the newest ExpireRecords, whose effect depends on the state.
    kontiki::partition::Partition state;

    Index last() const { return Index(log.entries.size()); }
  };

  void follow(const Uuid& id, Topic topic) { topics_[id] = std::move(topic); }
  const Topic* topic(const Uuid& id) const;
  Partition& partition(const PartitionKey& key);  // of a topic that is followed
  const std::map<PartitionKey, Partition>& partitions() const { return partitions_; }

  // The next entry. No time: clocks are wrong in this run.
  static void committed(Partition& partition, const Entry& entry, std::optional<std::int64_t> wall_ms);
  // The replica on this node has applied so much, and its records begin here. They have no gaps from `whole` on.
  static void seen(Partition& partition, std::size_t node, Index applied, Offset start, Offset whole);
  // A member of the group has got a record of the topic.
  void reads(const std::string& group, const Uuid& id);

  std::uint64_t cuts() const;

 private:
  std::map<Uuid, Topic> topics_;
  std::map<PartitionKey, Partition> partitions_;
};

}  // namespace kontiki::sim
