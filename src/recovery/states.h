// The states of the metadata and of the coordinators, as the sound entries of their logs make them. A recovery keeps
// only these states, and not the entries.
#pragma once

#include "group/groups.h"
#include "metadata/cluster.h"
#include "recovery/log_source.h"
#include "transaction/transactions.h"

#include <optional>
#include <set>

namespace kontiki::recovery {

struct MetadataState {
  metadata::Cluster cluster;
  LogStart last;  // the last entry that it includes
};
// It ends at the first hole, since the ids of later logs depend on the lost commands. On a single broker it goes on if
// `logs`, which are all that the folder has, prove those ids.
Outcome<MetadataState> replay_metadata(const LogSource& source, const std::set<LogId>& logs);

// These pass over holes: a coordinator's commands set values, whatever was there before.
Outcome<group::Groups> replay_groups(const LogSource& source);
Outcome<transaction::Transactions> replay_transactions(const LogSource& source);

// The next entry for a state that has applied all up to `applied`.
Entry entry_after(Index applied, Term term, EntryKind kind, Slice payload = {});

}  // namespace kontiki::recovery
