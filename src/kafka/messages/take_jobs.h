// TakeJobs (Kontiki's API key 32020, version 0): acquires records for a share group, without a session. Send it to the
// leader of the partitions. It takes the rights to read the group and the topic.
//
// Its verdicts are those of SettleJobs. Each partition rules on them before it gives records, and one commit serves both.
// An answer without `results` has not carried them out: the request has an error.
//
// With `prefetch`, the first max_records jobs of the answer are for the worker's free slots, and the others may wait in it
// (share/acquisition.h). Then max_records may be 0, and such a take does not wait.
//
// GROUP_ID_NOT_FOUND: the group does not hold the topic, and may_begin is false.
// UNKNOWN_SUBSCRIPTION_ID: the group is a subscription that was deleted.
// UNSUPPORTED_VERSION: the request has a taker, and this broker is below feature level 13.
#pragma once

#include "base/slice.h"
#include "base/uuid.h"
#include "kafka/api.h"
#include "kafka/error.h"
#include "kafka/field.h"
#include "kafka/messages/settle_jobs.h"
#include "kafka/messages/share_fetch.h"
#include "kafka/pieces.h"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::kafka {

struct TakeJobsRequest {
  // The values of `action`.
  static constexpr std::int8_t kTake = 0;
  static constexpr std::int8_t kWatch = 1;  // acquires nothing, and answers once a take would get something
  // Acquires nothing. When the client closes this connection, the partitions release all that the takes hold
  // whose taker is tethered to member_id.
  static constexpr std::int8_t kTether = 2;

  static constexpr std::size_t kMemberBytesMax = 120;
  static constexpr std::int32_t kLockMsMax = 12 * 3600 * 1000;

  std::string group_id = {};
  Uuid topic_id = {};
  std::vector<std::int32_t> partitions = {};  // they are served in this order
  std::int8_t action = kTake;
  std::string member_id = {};  // a new one for each take
  bool may_begin = true;
  std::int32_t max_wait_ms = 0;
  std::int32_t max_records = 1;
  std::int32_t max_bytes = 1 << 20;  // the first batch may be larger
  std::int32_t lock_ms = -1;         // -1: as the group or the queue says
  bool several_of_a_key = false;     // of an ordered queue
  bool isolates_suspects = true;     // jobs that have often failed come with fewer others
  std::vector<SettleJobsRequest::Verdict> verdicts = {};  // not with kTether
  SentTaker taker = {};
  std::int32_t prefetch = 0;  // jobs beyond max_records

  friend bool operator==(const TakeJobsRequest&, const TakeJobsRequest&) = default;
  template <class V>
  void fields(V& v) {
    v("group_id", group_id);
    v("topic_id", topic_id);
    v("partitions", partitions);
    v("action", action);
    v("member_id", member_id);
    v("may_begin", may_begin);
    v("max_wait_ms", max_wait_ms);
    v("max_records", max_records);
    v("max_bytes", max_bytes);
    v("lock_ms", lock_ms);
    v("several_of_a_key", several_of_a_key);
    v("isolates_suspects", isolates_suspects);
    v.tagged("verdicts", verdicts, 0, since(0));
    v.tagged("taker", taker, 1, since(0));
    v.tagged("prefetch", prefetch, 10, since(0));
  }
};

struct TakeJobsResponse {
  struct StepsOfJob {
    std::int64_t offset = 0;
    // These are the bytes of encode_steps(), as SaveSteps would give them.
    Slice steps = {};

    friend bool operator==(const StepsOfJob&, const StepsOfJob&) = default;
    template <class V>
    void fields(V& v) {
      v("offset", offset);
      v("steps", steps);
    }
  };
  struct Partition {
    std::int32_t partition_index = 0;
    ErrorCode error_code = ErrorCode::kNone;
    std::optional<Pieces> records = Pieces();  // batches, as in ShareFetch; never null
    std::vector<ShareFetchResponse::AcquiredRecords> acquired_records = {};
    // The offsets of the jobs in a last try whose previous try may have ended without a verdict (share/spare_try.h).
    // A queue's own group and a subscription tell them, but only if a job is in a repeated last try.
    bool tells_suspects = false;
    std::vector<std::int64_t> suspects = {};
    // These jobs have steps, which SaveSteps reads. The offsets rise.
    std::vector<std::int64_t> with_steps = {};
    // These are the steps of some of those jobs. The offsets rise.
    std::vector<StepsOfJob> steps = {};

    friend bool operator==(const Partition&, const Partition&) = default;
    template <class V>
    void fields(V& v) {
      v("partition_index", partition_index);
      v("error_code", error_code);
      v("records", records);
      v("acquired_records", acquired_records);
      v.tagged("tells_suspects", tells_suspects, 0, since(0));
      v.tagged("suspects", suspects, 1, since(0));
      v.tagged("with_steps", with_steps, 10, since(0));
      v.tagged("steps", steps, 11, since(0));
    }
  };

  ErrorCode error_code = ErrorCode::kNone;
  std::int32_t lock_ms = 0;
  // Of a watch, or of a take that got nothing: a take may get something now.
  bool has_jobs = false;
  std::vector<Partition> partitions = {};                // those with records or an error
  std::vector<SettleJobsResponse::Result> results = {};  // one for each verdict
  // The rules under which the records were acquired.
  std::int32_t tries = 0;  // -1: unlimited; 0: the broker does not tell
  bool has_priorities = false;
  bool keeps_results = false;     // of the jobs that this group accepts
  bool reads_takers = false;      // the cluster has feature level 13, so the next request may have a taker
  bool grants_own_tries = false;  // a job's header kontiki-tries raises `tries`
  // The jobs of this group can save steps.
  bool keeps_steps = false;
  bool allows_prefetch = false;
  bool needs_slot = false;  // max_records was 0, and the next job may not wait in a worker

  friend bool operator==(const TakeJobsResponse&, const TakeJobsResponse&) = default;
  template <class V>
  void fields(V& v) {
    v("error_code", error_code);
    v("lock_ms", lock_ms);
    v("has_jobs", has_jobs);
    v("partitions", partitions);
    v.tagged("results", results, 0, since(0));
    v.tagged("keeps_results", keeps_results, 1, since(0));
    v.tagged("tries", tries, 2, since(0));
    v.tagged("has_priorities", has_priorities, 3, since(0));
    v.tagged("reads_takers", reads_takers, 4, since(0));
    v.tagged("grants_own_tries", grants_own_tries, 5, since(0));
    v.tagged("allows_prefetch", allows_prefetch, 10, since(0));
    v.tagged("needs_slot", needs_slot, 11, since(0));
    v.tagged("keeps_steps", keeps_steps, 12, since(0));
  }
};

}  // namespace kontiki::kafka
