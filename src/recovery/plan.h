// Plan: which logs go on from which copy, and what they lose.
#pragma once

#include "metadata/cluster.h"
#include "model/era.h"
#include "recovery/folder.h"
#include "recovery/problem.h"
#include "recovery/report.h"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

namespace kontiki::recovery {

// A log that goes on from one copy. Its keeper is its only voter, until the other replicas are filled anew.
struct Forced {
  TopicPartition name = {};
  LogKind kind = LogKind::kPartition;
  NodeId keeper = kNoNode;
  std::optional<Copy> copy = {};  // none: no survivor has one
  Term term = {};
  std::uint64_t epoch = 0;
  bool is_end_lost = false;  // entries behind the copy's end may have been committed
  // So many offsets from `skipped_from` on get no message. Records of the copy from there on move behind them.
  std::int64_t skipped = 0;
  Offset skipped_from{0};
  bool is_skip_guessed = false;  // nobody knows how many offsets were lost
  Slice state = {};              // of a transaction coordinator
  bool is_mirrored = false;

  bool may_lose() const { return is_end_lost || !copy || !copy->lost.empty() || copy->lacks_state; }
};

struct Plan {
  Uuid id = {};
  std::vector<NodeId> survivors = {};
  std::vector<NodeId> absent = {};
  // The absent brokers may be alive. The metadata stays, and only partitions with a single replica go on.
  bool is_local = false;
  std::map<LogId, Forced> forced = {};
  // Of a local plan: the logs that the survivors cannot serve by themselves afterwards.
  std::size_t waiting_partitions = 0;
  bool is_metadata_waiting = false;

  // Unless it is local or empty.
  metadata::Cluster metadata = {};
  Term metadata_term = {};
  Term metadata_campaign_term = {};  // of this machine's survivors, if it is higher
  Configuration metadata_members = {};
  bool is_metadata_forced = false;
  bool may_lose_metadata = false;
  bool is_metadata_lost = false;  // it goes on from a stand-in, or from a snapshot that is older than its log
  bool has_new_cluster_id = false;
  std::set<LogId> adopted = {};  // the metadata had lost their topics; each is forced, under a new name
  std::set<LogId> orphans = {};  // the other logs that the metadata does not know
  std::size_t ended_transactions = 0;

  bool needs_absent() const { return is_metadata_waiting || waiting_partitions > 0; }
  bool is_empty() const { return forced.empty() && !is_metadata_forced; }
};

}  // namespace kontiki::recovery
