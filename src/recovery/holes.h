// Holes: the entries that a log lacks, and the stand-ins that take their place in a partition. Stand-ins have the
// indexes and the offsets of the lost entries, and no message.
#pragma once

#include "model/configuration.h"
#include "model/entry.h"
#include "model/transaction.h"
#include "partition/partition.h"
#include "recovery/log_source.h"
#include "recovery/report.h"

#include <functional>
#include <optional>
#include <vector>

namespace kontiki::recovery {

inline constexpr std::uint64_t kStandInsInMemoryMax = 1'000'000;

struct Hole {
  LogStart before;  // the last sound entry
  LogStart last;    // the last lost one
  // Beginnings and ends of transactions that must have stood here, by what follows.
  std::vector<TransactionEvent> events = {};
};

struct Scan {
  std::vector<Hole> holes;  // rising
  LogStart last;            // with the holes
  std::optional<Configuration> members;
};
// Reads the whole log. `saved` is the state of its snapshot if the log is a partition, and else null.
Outcome<Scan> scan_log(const LogSource& source, const partition::Partition* saved);
std::vector<Lost> lost_in(const Scan& scan);

using EntryVisitor = std::function<void(const Entry&)>;
// Visits every entry of a partition from `from` on: the sound ones, and the stand-ins.
Outcome<void> walk_mended(const LogSource& source, const std::vector<Hole>& holes, Index from,
                          const EntryVisitor& visit);

// Each of these makes the next entries of a partition that ends with `last`, in its term, and moves `last` on.
void add_entry(LogStart& last, EntryKind kind, Slice payload, const EntryVisitor& visit);
void add_event(LogStart& last, const TransactionEvent& event, const EntryVisitor& visit);
void skip_offsets(LogStart& last, Offset to, const EntryVisitor& visit);

}  // namespace kontiki::recovery
