// Acquirer: finds the records that a request gets. An acquisition chooses their offsets, and the log gives their batches.
//
// A part of the ShareHost.
#pragma once

#include "broker/queue/sharing/group_starts.h"
#include "broker/queue/sharing/index_upkeep.h"
#include "broker/queue/sharing/queue_limits.h"
#include "broker/queue/sharing/share_part.h"
#include "broker/queue/sharing/tries_reader.h"

#include <optional>
#include <set>
#include <string>
#include <vector>

namespace kontiki::broker {

class Acquirer : SharePart {
 public:
  Acquirer(const SharePart& base, JobJournal& journal, Locks& locks, GroupStarts& starts,
           IndexUpkeep& index_upkeep, QueueLimits& limits, TriesReader& tries);

  // Whether a take may get a record now. Waiting requests are woken when that becomes true.
  bool has_jobs(const std::string& group);
  bool allows_prefetch(const metadata::GroupSettings& settings) const;
  // Adds to the change, and stages the addition. The group has a window.
  void acquire(const ShareRequest& request, const metadata::GroupSettings& settings, share::Change& change,
               ShareAnswer& answer, ShareDecision& decided);
  // Takes only batches that are not committed yet. The change is staged. None: the request gets nothing that way.
  std::optional<share::Change> acquire_uncommitted(const ShareRequest& request, ShareAnswer& answer);

 private:
  // Does nothing if the group needs no index. True: the index is behind the log, and may find more jobs in a moment.
  bool read_index(const ShareRequest& request, const metadata::GroupSettings& settings,
                  ShareDecision& decided);
  share::NextJobs next_jobs(const std::string& group, Offset end);  // any, unless the group has priorities
  share::Acquisition acquisition_for(const ShareRequest& request, const metadata::GroupSettings& settings,
                                     Offset end);
  void read_batches(share::Acquisition& acquisition, const ShareRequest& request,
                    const metadata::GroupSettings& settings, ShareAnswer& answer, ShareDecision& decided);
  // A job with fewer than three own tries must not wait in a worker. Only its record says so.
  void limit_prefetch(share::Acquisition& acquisition, const RecordBatchView& batch, Offset from);
  // Takes the records of others out of the answer's batches. The value is about how many bytes that has looked at.
  std::size_t cut_batches(const share::Acquisition& acquisition, ShareAnswer& answer, ShareDecision& decided);
  void note_delivered(const ShareRequest& request, const metadata::GroupSettings& settings,
                      ShareAnswer& answer);
  void await_repair(const std::string& group);

  JobJournal& journal_;
  Locks& locks_;
  GroupStarts& starts_;
  IndexUpkeep& index_upkeep_;
  QueueLimits& limits_;
  TriesReader& tries_;
  std::set<std::string> awaiting_repair_;  // groups; look_again_ empties it
  Timer look_again_;
};

}  // namespace kontiki::broker
