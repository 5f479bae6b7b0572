// Backlog: what only the leader of a partition knows about the unfinished records of a share group. A value.
#pragma once

#include "model/ids.h"

#include <cstdint>
#include <string>

namespace kontiki::share {

// The first three counts are parts of the group's lag, and no offset is in two of them.
struct Backlog {
  std::int64_t delayed = 0;  // jobs that wait in their place for their due time
  std::int64_t blocked = 0;  // jobs that wait only for an earlier job of their key, or for its limit
  std::int64_t no_jobs = 0;  // markers, aborted records, jobs of other groups, and jobs that were set aside
  std::int64_t delayed_elsewhere = 0;  // jobs that were set aside, and come back when they are due
  // The timestamp of the first ready job, or its due time if that is later. -1: there is none, or it is being loaded.
  std::int64_t ready_since_ms = -1;
  std::string blocking_key = {};       // the first bytes of the key with the most unfinished jobs
  std::int64_t blocking_jobs = 0;      // behind its first one; 0: no key holds up a job
  Offset blocking_offset = kNoOffset;  // a job of that key
  std::int64_t backing_off = 0;        // parked jobs only, by the committed state
  Offset first_near = kNoOffset;       // the first unfinished job without a long delay ahead of it
  // This part of `delayed` waits for a batch.
  std::int64_t followers = 0;
};

}  // namespace kontiki::share
