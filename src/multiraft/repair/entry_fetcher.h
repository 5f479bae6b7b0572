// EntryFetcher: gets sound copies of damaged entries from the other members of a log, and gives them to the storage::SegmentRepair. The
// replica keeps its vote meanwhile. It also answers the requests of the others, and tells the operator of all damage.
// See docs/design/repair.md. One of the ShardParts.
#pragma once

#include "multiraft/repair/entry_copies.h"
#include "multiraft/replica.h"
#include "storage/repair/scrubber.h"
#include "storage/segments/segment_damage.h"

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

namespace kontiki::multiraft {

struct MendingCounts {
  std::uint64_t pending = 0;  // segments and other files that wait for their repair
  std::uint64_t mended = 0;   // segments and indexes
  std::uint64_t fetched_bytes = 0;
  std::uint64_t scrubbed_bytes = 0;
  std::int64_t scrub_completed_ms = 0;  // wall clock; 0: never
};

class EntryFetcher {
 public:
  explicit EntryFetcher(ShardParts& shard);

  // Required before the shard has replicas.
  void set_source(CopySource source) { source_ = std::move(source); }
  void set_scrub(const storage::ScrubSettings& settings);
  // `done` runs once, perhaps before this returns.
  void serve(const CopiesRequest& request, CopiesDone done) { serve(request, 0, nullptr, std::move(done)); }
  // The entry that the state machine gets in place of a batch that no member has. None if it must wait.
  std::optional<Entry> stand_in(const Replica& replica, Index index) const;
  std::span<const storage::LostEntries> lost_entries(LogId id) const;  // see Replica
  // The replica was set aside for damage. It counts as damaged until its doubt is settled.
  void note_set_aside(LogId id);
  void upkeep();
  MendingCounts counts() const;
  // The replica applies nothing more, because no member has its next entry.
  bool is_stopped_by_loss(const Replica& replica) const;
  // The offset behind the entries at `offset` that no member has. None if a member may have them.
  std::optional<Offset> end_of_loss(LogId id, Offset offset) const;

 private:
  // The answers about one gap, or about all gaps of a round.
  struct Answers {
    bool is_incomplete = false;  // a member has not answered
    bool has_other_version = false;
    bool was_removed = false;
    bool has_proof = false;

    void add(const Answers& other);
  };
  // One round asks for each gap once: one member after the other, until one has it.
  struct Round {
    std::vector<NodeId> members{};
    Index from{};  // the gaps before are done
    std::size_t member = 0;
    Answers of_gap{};
    Answers of_failed{};
    std::optional<Index> first_failed{};
    std::vector<storage::LostEntries> lost{};  // no member has them
  };
  struct Repair {
    std::int64_t since_us = 0;
    std::int64_t retry_us = 0;
    std::shared_ptr<Round> round = nullptr;
    bool wants_proof = false;
    // The lost entries of the last round, and since when the rounds have said so.
    std::vector<storage::LostEntries> lost{};
    std::int64_t lost_since_us = 0;
    std::vector<storage::LostEntries> sought_in_wal = {};
    bool is_lost_for_sure = false;
  };

  void serve(const CopiesRequest& request, int loads, std::shared_ptr<storage::Pins> pins, CopiesDone done);
  void changed(LogId id);
  void begin_round(Replica& replica, Repair& repair);
  void ask_next(Replica& replica, Repair& repair);
  void answered(Replica& replica, Repair& repair, const storage::LostEntries& asked,
                const CopiesAnswer& answer);
  void search_wal(const Replica& replica, Repair& repair);
  void end_round(Replica& replica, Repair& repair);
  void note_lost(const Replica& replica, Repair& repair, const Round& round);
  // entry_fetcher_findings.cc
  void report(LogId id);
  void report_scrub();
  std::string advice_for_lost(const Replica& replica) const;
  void log_lost(const Replica& replica, const Repair& repair) const;

  ShardParts& shard_;
  CopySource source_;
  std::map<LogId, Repair> repairs_;            // of the logs that have damaged segments
  std::map<LogId, storage::Error> snapshots_;  // that are damaged, and not written anew yet
  std::set<LogId> set_aside_;
  std::set<LogId> named_lost_;  // by a finding of this part
  std::uint64_t fetched_bytes_ = 0;
};

}  // namespace kontiki::multiraft
