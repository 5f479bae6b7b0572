// DeletedJobs: carries out a trim or a purge once the dead letters and results below its end have moved. It reports the
// unfinished records below the log's start as lost. It finishes them soon, so that the next leader does not report them again.
// See docs/design/queues.md.
//
// A part of the ShareHost.
#pragma once

#include "broker/queue/sharing/locks.h"
#include "broker/queue/sharing/share_part.h"

#include <cstdint>
#include <list>
#include <string>

namespace kontiki::broker {

class DeletedJobs : SharePart {
 public:
  DeletedJobs(const SharePart& base, Locks& locks);
  // Each waiting deletion fails.
  ~DeletedJobs();
  DeletedJobs(const DeletedJobs&) = delete;
  DeletedJobs& operator=(const DeletedJobs&) = delete;

  // Not while the log applies. `done` runs once. At the monotonic deadline it gets REQUEST_TIMED_OUT, and then only the
  // records before the first waiting move may be gone.
  void delete_below(Offset end, std::int64_t deadline_us, ShareCommitted done);
  // It may be called while the log applies.
  void note_deleted();

 private:
  struct Deletion {
    Offset end;
    std::int64_t deadline_us = 0;
    ShareCommitted done;
  };

  void advance();
  void answer_deletions();
  // The first record that a dead letter or a result still needs, or kOffsetMax.
  Offset first_needed() const;
  bool needs_records(const std::string& group, bool for_results) const;
  void finish_deleted(Offset end);

  Locks& locks_;
  Offset noted_start_{0};  // of the log
  // The shard's budget for requests bounds them.
  std::list<Deletion> deletions_;
  Timer finishing_;
  Timer advancing_;
};

}  // namespace kontiki::broker
